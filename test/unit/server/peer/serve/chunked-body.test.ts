import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import { describe, it } from 'node:test';
import { bodyOf } from '../../../../../src/server/peer/serve/chunked-body.ts';

const CHUNKS = [1, 15, 16, 4096, 64 * 1024, 64 * 1024 + 1, 300_000, 7].map((length, nth) =>
  new Uint8Array(length).fill(65 + nth),
);

/**
 * Returns the raw response that a client of this HTTP version reads. The Date header is disabled,
 * so that responses can be compared.
 */
async function served(
  version: '1.0' | '1.1',
  respond: (response: ServerResponse) => void,
): Promise<Buffer> {
  const server = createServer((_, response) => {
    response.sendDate = false;
    response.writeHead(200);
    response.flushHeaders();
    respond(response);
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const socket = connect((server.address() as AddressInfo).port, '127.0.0.1');
  socket.write(`GET / HTTP/${version}\r\nHost: a\r\nConnection: close\r\n\r\n`);
  const read: Buffer[] = [];
  socket.on('data', (bytes: Buffer) => read.push(bytes));
  await once(socket, 'end');
  socket.destroy();
  server.close();
  return Buffer.concat(read);
}

/** The body of a raw response, without the chunk framing. */
function bodyIn(response: Buffer, version: '1.0' | '1.1'): Buffer {
  let at = response.indexOf('\r\n\r\n') + 4;
  if (version === '1.0') return response.subarray(at);
  const chunks: Buffer[] = [];
  for (;;) {
    const end = response.indexOf('\r\n', at);
    const length = Number.parseInt(response.toString('latin1', at, end), 16);
    if (length === 0) return Buffer.concat(chunks);
    chunks.push(response.subarray(end + 2, end + 2 + length));
    at = end + 2 + length + 2;
  }
}

describe('long-lived chunked response body (PEER-I1)', () => {
  for (const version of ['1.1', '1.0'] as const) {
    it(`chunks of various sizes, HTTP/${version} -> the same body as Node writes`, async () => {
      const expected = await served(version, (response) => {
        for (const chunk of CHUNKS) response.write(chunk);
        response.end();
      });
      const written = await served(version, (response) => {
        const body = bodyOf(response);
        for (const chunk of CHUNKS) body.write(chunk);
        body.end();
      });
      assert.ok(bodyIn(written, version).equals(bodyIn(expected, version)));
    });
  }

  it('backpressure from the reader -> `drain` is emitted when writing can resume', async () => {
    let drained = 0;
    const chunk = CHUNKS[4] as Uint8Array;
    const read = await served('1.1', (response) => {
      const body = bodyOf(response);
      let left = 100;
      const writeOn = (): void => {
        while (left > 0) {
          left--;
          if (!body.write(chunk)) return;
        }
        body.end();
      };
      body.on('drain', () => {
        drained++;
        writeOn();
      });
      writeOn();
    });
    assert.ok(drained > 0);
    assert.ok(read.length > 100 * chunk.length);
  });

  for (const version of ['1.1', '1.0'] as const) {
    it(`writes that are pending, HTTP/${version} -> no later write changes their bytes`, async () => {
      const lengths = Array.from({ length: 400 }, (_, at) => 1 + ((at * 7919) % 150_000));
      lengths.push(3 << 20, 5);
      let pendingWrites = 0;
      const read = await served(version, (response) => {
        const body = bodyOf(response);
        const reused = new Uint8Array(3 << 20);
        const writeFrom = (first: number): void => {
          // In turns of 100, which exceed the kernel's buffers, so that they stay pending.
          for (const [at, length] of lengths.slice(first, first + 100).entries()) {
            if (body.writableLength > 0) pendingWrites++;
            body.write(reused.fill(first + at, 0, length).subarray(0, length));
          }
          if (first + 100 < lengths.length) setTimeout(writeFrom, 20, first + 100);
          else body.end();
        };
        writeFrom(0);
      });
      assert.ok(pendingWrites > 0);
      const expected = Buffer.concat(lengths.map((length, at) => new Uint8Array(length).fill(at)));
      assert.ok(bodyIn(read, version).equals(expected));
    });
  }

  it('a write after end -> ERR_STREAM_WRITE_AFTER_END, and no further chunk', async () => {
    const codes: unknown[] = [];
    const read = await served('1.1', (response) => {
      const body = bodyOf(response);
      body.on('error', (error) => codes.push((error as NodeJS.ErrnoException).code));
      body.end();
      body.write(Uint8Array.of(1));
    });
    assert.ok(read.toString('latin1').endsWith('\r\n\r\n0\r\n\r\n'));
    assert.deepEqual(codes, ['ERR_STREAM_WRITE_AFTER_END']);
  });
});
