/**
 * Tests against Node's HTTP/2 client. For any bodies, windows and order, each request gets a full
 * response or is aborted by one side, and no stream is left open.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type ClientHttp2Stream, constants } from 'node:http2';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { encodeHeaderBlock } from '../../../src/http2/hpack/index.ts';
import {
  ErrorCode,
  type Http2Stream,
  type StreamAcceptor,
  type StreamUser,
} from '../../../src/http2/index.ts';
import { SeededRandom } from '../../sim/seeded-random.ts';
import { nodeSession } from '../../support/core/http2/node-session.ts';

const PARAMETERS = {
  seed: Number(process.env['SEED'] ?? 20261120),
  numRuns: 60,
};
const HEADERS = encodeHeaderBlock([[':status', '200']]);
const TRAILERS = encodeHeaderBlock([['verdict', 'fine']]);
const BODY_BYTES_MAX = 150_000;

/** How the server responds; selected by the request path. */
type Mode = 'echo' | 'collect' | 'early' | 'reset';
const MODES: readonly Mode[] = ['echo', 'echo', 'collect', 'collect', 'early', 'reset'];
const EARLY = Uint8Array.from({ length: 70_000 }, (_, at) => at);

/** Responds according to its mode, and counts `onEnd` and `onCancel` calls. */
class Responder implements StreamUser {
  readonly #stream: Http2Stream;
  readonly #mode: Mode;
  /** Body chunks that were received but not yet credited. */
  readonly #held: Uint8Array[] = [];
  #isPaused = false;
  ends = 0;
  cancels = 0;

  constructor(stream: Http2Stream, mode: Mode, length: number) {
    this.#stream = stream;
    this.#mode = mode;
    if (mode === 'collect') stream.expect(length);
    else stream.sendHeaders(HEADERS);
    if (mode !== 'early') return;
    stream.send(EARLY);
    stream.endWithTrailers(TRAILERS);
  }

  onData(bytes: Uint8Array): void {
    if (this.#mode === 'reset') this.#stream.reset(ErrorCode.INTERNAL_ERROR);
    this.#held.push(bytes);
    if (this.#mode === 'echo' && !this.#isPaused) this.#echo();
  }

  onEnd(): void {
    this.ends++;
    if (this.#mode === 'collect') this.#stream.sendHeaders(HEADERS);
    this.#echo();
    this.#stream.endWithTrailers(TRAILERS);
  }

  onCancel(): void {
    this.cancels++;
  }

  onDrain(): void {
    this.#isPaused = false;
    if (this.#mode === 'echo') this.#echo();
  }

  #echo(): void {
    for (const bytes of this.#held.splice(0)) {
      this.#isPaused = !this.#stream.send(bytes);
      this.#stream.credit(bytes.length);
    }
  }
}

class Responders implements StreamAcceptor {
  readonly all: Responder[] = [];

  accept(...[stream, request]: Parameters<StreamAcceptor['accept']>): StreamUser {
    const [, mode, length] = request.path.split('/');
    const responder = new Responder(stream, mode as Mode, Number(length));
    this.all.push(responder);
    return responder;
  }
}

interface Exchange {
  readonly mode: Mode;
  readonly body: Uint8Array;
  readonly isCancelled: boolean;
}

/** Resolves when the request has completed or been aborted. */
async function runExchange(stream: ClientHttp2Stream, exchange: Exchange): Promise<void> {
  const { mode, body, isCancelled } = exchange;
  const got: Buffer[] = [];
  let verdict: unknown;
  stream.on('data', (bytes: Buffer) => got.push(bytes));
  stream.on('trailers', (trailers) => {
    verdict = trailers['verdict'];
  });
  stream.on('error', () => undefined);
  // After RST_STREAM NO_ERROR, Node keeps the stream open while it has unsent data.
  if (mode === 'early') stream.on('end', () => stream.destroy());
  const closed = new Promise((resolve) => stream.on('close', resolve));
  const half = body.length >> 1;
  stream.write(body.subarray(0, half), () => {
    if (isCancelled) stream.close(constants.NGHTTP2_CANCEL);
    else stream.end(body.subarray(half));
  });
  await closed;
  if (isCancelled) return;
  if (mode === 'reset') {
    const code = body.length > 0 ? ErrorCode.INTERNAL_ERROR : ErrorCode.NO_ERROR;
    assert.equal(stream.rstCode, code);
    return;
  }
  assert.equal(stream.rstCode, ErrorCode.NO_ERROR);
  assert.equal(verdict, 'fine');
  assert.deepEqual(Buffer.concat(got), Buffer.from(mode === 'early' ? EARLY : body));
}

function randomExchange(random: SeededRandom): Exchange {
  const length = random.below(3) === 0 ? random.below(BODY_BYTES_MAX) : random.below(300);
  return {
    mode: MODES[random.below(MODES.length)] ?? 'echo',
    body: new Uint8Array(length).map((_, at) => at + length),
    isCancelled: random.below(8) === 0,
  };
}

test('http2: H2-I2 random requests from Node’s client -> each completes or aborts', async () => {
  await fc.assert(
    fc.property(fc.nat(), async (seed) => {
      const random = new SeededRandom(seed);
      const acceptor = new Responders();
      const { session, connection } = nodeSession(acceptor, {
        initialWindowSize: [200, 1000, 65_535, 1_000_000][random.below(4)] ?? 0,
        headerTableSize: [0, 100, 4096, 65_536][random.below(4)] ?? 0,
        maxFrameSize: 16_384 * (1 + random.below(4)),
        enablePush: false,
      });
      const exchanges = Array.from({ length: 1 + random.below(20) }, () => randomExchange(random));
      await Promise.all(
        exchanges.map(async (exchange) => {
          const { mode, body } = exchange;
          const stream = session.request({
            ':method': 'POST',
            ':path': `/${mode}/${body.length}`,
            'x-noise': `${random.below(3)}`.repeat(random.below(100)),
            ...(exchange.isCancelled ? {} : { 'content-length': String(body.length) }),
          });
          await runExchange(stream, exchange);
        }),
      );
      const sessionClosed = once(session, 'close');
      connection.shutdown();
      await sessionClosed;
      assert.equal(connection.streamCount, 0);
      assert.ok(connection.isClosed);
      connection.checkInvariants();
      for (const { ends, cancels } of acceptor.all) assert.ok(ends + cancels <= 2 && cancels <= 1);
    }),
    PARAMETERS,
  );
});
