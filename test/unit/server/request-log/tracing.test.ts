import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { EndedCall } from '../../../../src/grpc/index.ts';
import {
  SPANS_WAITING_MAX,
  Tracing,
  traceParent,
} from '../../../../src/server/request-log/tracing.ts';
import { SeededRandom } from '../../../sim/seeded-random.ts';
import { RecordingLogger } from '../../../support/fakes/recording-logger.ts';
import { type ReceivedSpan, readTraces } from '../../../support/fakes/trace-collector.ts';
import { endedCall } from '../../../support/server/ended-call.ts';

const TRACE = '0af7651916cd43dd8448eb211c80319c';
const PARENT = 'b7ad6b7169203331';
const SAMPLED = `00-${TRACE}-${PARENT}-01`;
const CONFIG = { address: '', serviceName: 'etcd', instanceId: 'a', samplingRate: 0 };

function callWith(headers: Record<string, string> = {}, part: Partial<EndedCall> = {}): EndedCall {
  return endedCall({ startMs: 10, metadata: (name) => headers[name], ...part });
}

/** Sets up tracing with a collector that responds only when the test calls `settle`. */
function setUp(config: Partial<typeof CONFIG> = {}) {
  const sent: Uint8Array[] = [];
  const waiting: { resolve: () => void; reject: (error: Error) => void }[] = [];
  const logger = new RecordingLogger();
  let tick = (): void => undefined;
  const tracing = new Tracing(
    { ...CONFIG, ...config },
    {
      clock: { wallMs: () => 1_000_000 },
      random: new SeededRandom(1),
      logger,
      scheduler: {
        every: (_periodMs, task) => {
          tick = task;
          return { cancel: () => undefined };
        },
      },
      send: (request) => {
        sent.push(request);
        return new Promise((resolve, reject) => waiting.push({ resolve, reject }));
      },
    },
  );
  const settle = async (error?: Error): Promise<void> => {
    const { resolve, reject } = waiting.shift() ?? assert.fail('nothing was sent');
    if (error === undefined) resolve();
    else reject(error);
    await new Promise((done) => setImmediate(done));
  };
  const spans = (): readonly ReceivedSpan[] => sent.flatMap((request) => readTraces(request).spans);
  return { tracing, sent, spans, logger, settle, tick: () => tick() };
}

describe('tracing', () => {
  it('a call in a sampled trace -> a child span with the same attributes as in etcd', () => {
    const { tracing, sent, tick } = setUp();
    tracing.record([callWith({ traceparent: SAMPLED, tracestate: 'a=b' })], 12.5);
    tick();
    const { resource, spans } = readTraces(sent[0] ?? new Uint8Array());
    assert.deepEqual(resource, { 'service.name': 'etcd', 'service.instance.id': 'a' });
    const [{ span_id: id, ...span } = assert.fail('no span')] = spans;
    assert.match(id, /^[0-9a-f]{16}$/);
    assert.deepEqual(span, {
      trace_id: TRACE,
      parent_span_id: PARENT,
      trace_state: 'a=b',
      name: 'etcdserverpb.KV/Put',
      kind: 2,
      start_time_unix_nano: '999997500000',
      end_time_unix_nano: '1000000000000',
      attributes: {
        'rpc.system': 'grpc',
        'rpc.service': 'etcdserverpb.KV',
        'rpc.method': 'Put',
        'network.peer.address': '192.0.2.1',
        'network.peer.port': '7',
        'rpc.grpc.status_code': '0',
      },
    });
  });

  it('a call over a unix socket -> a span without a port', () => {
    const { tracing, spans, tick } = setUp();
    tracing.record([callWith({ traceparent: SAMPLED }, { peer: '@' })], 12.5);
    tick();
    assert.equal(spans().length, 1);
    const text = JSON.stringify(spans());
    assert.ok(text.includes('network.peer.address') && !text.includes('network.peer.port'), text);
  });

  it('server errors set the error status of a span; client errors do not', () => {
    const { tracing, spans, tick } = setUp();
    const codes = ['Unavailable', 'NotFound'] as const;
    const calls = codes.map((code) =>
      callWith({ traceparent: SAMPLED }, { failure: { code, message: code } }),
    );
    tracing.record(calls, 11);
    tick();
    assert.deepEqual(
      spans().map(({ status, attributes }) => [status, attributes['rpc.grpc.status_code']]),
      [
        [{ message: 'Unavailable', code: 2 }, '14'],
        [undefined, '5'],
      ],
    );
  });

  it('sampling follows the parent span, or the sampling rate if there is no parent', () => {
    const unsampled = callWith({ traceparent: `00-${TRACE}-${PARENT}-00` });
    const count = (samplingRate: number, call: EndedCall): number => {
      const { tracing, spans, tick } = setUp({ samplingRate });
      tracing.record(
        Array.from({ length: 400 }, () => call),
        11,
      );
      tick();
      return spans().length;
    };
    assert.equal(count(1_000_000, unsampled), 0);
    assert.equal(count(1_000_000, callWith()), 400);
    assert.equal(count(0, callWith()), 0);
    const half = count(500_000, callWith());
    assert.ok(half > 140 && half < 260, String(half));
  });

  it('RECORDS-I4: unresponsive collector -> queues SPANS_WAITING_MAX spans, drops the rest', async () => {
    const { tracing, spans, settle } = setUp();
    const calls = Array.from({ length: 512 }, () => callWith({ traceparent: SAMPLED }));
    for (let i = 0; i < 10; i++) tracing.record(calls, 11);
    assert.equal(spans().length, 512);
    const closed = tracing.close();
    for (let i = 0; i < 5; i++) await settle();
    await closed;
    assert.equal(spans().length, 512 + SPANS_WAITING_MAX);
  });

  it('failing collector -> one warning, and close does not wait for it', async () => {
    const { tracing, logger, settle, tick } = setUp();
    for (let i = 0; i < 2; i++) {
      tracing.record([callWith({ traceparent: SAMPLED })], 11);
      tick();
      await settle(new TypeError('down'));
    }
    tracing.record([callWith({ traceparent: SAMPLED })], 11);
    await tracing.close();
    assert.deepEqual(logger.warnings, ['TypeError: down']);
  });
});

describe('traceParent', () => {
  it('parses version 00 strictly, and ignores extra fields of later versions', () => {
    const id = { traceId: Buffer.from(TRACE, 'hex'), spanId: Buffer.from(PARENT, 'hex') };
    assert.deepEqual(traceParent(SAMPLED), { ...id, isSampled: true });
    assert.deepEqual(traceParent(`01-${TRACE}-${PARENT}-02-more`), { ...id, isSampled: false });
    for (const header of [
      undefined,
      '',
      `${SAMPLED}-more`,
      `ff-${TRACE}-${PARENT}-01`,
      `00-${'0'.repeat(32)}-${PARENT}-01`,
      `00-${TRACE}-${'0'.repeat(16)}-01`,
      SAMPLED.toUpperCase(),
    ]) {
      assert.equal(traceParent(header), undefined, header);
    }
  });
});
