import assert from 'node:assert/strict';
import { createServer } from 'node:net';
import { describe, it } from 'node:test';
import { encodeSpans } from '../../../../src/server/request-log/otlp.ts';
import { sendTraces } from '../../../../src/server/request-log/trace-collector.ts';
import { TraceCollector } from '../../../support/fakes/trace-collector.ts';
import { freePort } from '../../../support/processes.ts';

const REQUEST = encodeSpans({ 'service.name': 'a' }, [
  {
    traceId: new Uint8Array(16).fill(1),
    spanId: new Uint8Array(8).fill(2),
    parentId: undefined,
    traceState: '',
    name: 'b',
    startMs: 1,
    endMs: 2,
    attributes: {},
    error: undefined,
  },
]);

describe('sendTraces', () => {
  it('exports spans to a gRPC collector, and reports its error status', async () => {
    const collector = new TraceCollector();
    const address = await collector.listen();
    try {
      await sendTraces(address, REQUEST);
      assert.equal(collector.received[0]?.spans[0]?.name, 'b');
      collector.isFull = true;
      const expected = {
        code: 'ResourceExhausted',
        message: 'full',
      };
      await assert.rejects(sendTraces(address, REQUEST), expected);
    } finally {
      collector.close();
    }
  });

  it('a closed port, an invalid address or a timeout -> the export fails', async () => {
    const code = 'Unavailable';
    await assert.rejects(sendTraces(`127.0.0.1:${await freePort()}`, REQUEST), { code });
    await assert.rejects(sendTraces('no address', REQUEST), { code: 'CLIENT_ENDPOINT' });
    const silent = createServer().listen(0, '127.0.0.1');
    await new Promise((resolve) => silent.once('listening', resolve));
    const address = silent.address();
    assert.ok(typeof address === 'object' && address !== null);
    await assert.rejects(sendTraces(`127.0.0.1:${address.port}`, REQUEST, 50), {
      code: /Unavailable|DeadlineExceeded/,
    });
    silent.close();
  });
});
