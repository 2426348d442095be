import assert from 'node:assert/strict';
import { once } from 'node:events';
import { describe, it } from 'node:test';
import { SocketEnd, type SocketPair } from '../../../../src/server/net/socket-pair.ts';

function createPair(): SocketPair {
  return SocketEnd.connect(new SocketEnd(), new SocketEnd());
}

async function textOf(end: SocketEnd): Promise<string> {
  let text = '';
  for await (const chunk of end) text += String(chunk);
  return text;
}

const turns = async (count: number): Promise<void> => {
  for (let turn = 0; turn < count; turn++) await new Promise(setImmediate);
};

describe('SocketEnd', () => {
  it('each side reads what the other wrote, then EOF', async () => {
    const { client, server } = createPair();
    client.write('to ');
    client.end('server');
    server.end('to client');
    assert.deepEqual([await textOf(server), await textOf(client)], ['to server', 'to client']);
  });

  it('a side that is not read -> backpressure at its high-water mark', async () => {
    const { client, server } = createPair();
    let completed = 0;
    for (let at = 0; at < 100; at++)
      client.write(Buffer.alloc(1000), () => {
        completed++;
      });
    await turns(10);
    assert.equal(completed, Math.ceil(server.readableHighWaterMark / 1000) - 1);
    server.resume();
    await turns(10);
    assert.equal(completed, 100);
  });

  it('one side is destroyed -> the other reads the remaining data, then EOF', async () => {
    const { client, server } = createPair();
    server.write('last words');
    server.destroy();
    assert.equal(await textOf(client), 'last words');
  });

  it('writes to a destroyed side are dropped without an error', async () => {
    const { client, server } = createPair();
    client.write(Buffer.alloc(100_000));
    client.write(Buffer.alloc(100_000));
    server.destroy();
    client.end('more');
    await once(client, 'finish');
  });
});
