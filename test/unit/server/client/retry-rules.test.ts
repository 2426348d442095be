import assert from 'node:assert/strict';
import { constants } from 'node:http2';
import { describe, it } from 'node:test';
import { failureOf } from '../../../../src/member/api/rpc-errors.ts';
import { ATTEMPTS_MAX } from '../../../../src/server/client/retry-rules.ts';
import {
  failWith,
  type Handler,
  ignore,
  PATH,
  ScriptedChannel,
  send,
} from '../../../support/core/grpc/scripted-members.ts';
import { until } from '../../../support/until.ts';

const { NGHTTP2_REFUSED_STREAM, NGHTTP2_INTERNAL_ERROR, NGHTTP2_NO_ERROR } = constants;
const rejectWith = (code: Parameters<typeof failureOf>[0]): Handler => failWith(failureOf(code));
const goAway =
  (code: number, offset: number): Handler =>
  ({ session, id = 0 }) =>
    session?.goaway(code, id + offset);

/** What happens to the first attempt, and which calls may then be repeated. */
const FAILURES: readonly (readonly [string, Handler, 'all' | 'reads' | 'none'])[] = [
  ['REFUSED_STREAM', (stream) => stream.close(NGHTTP2_REFUSED_STREAM), 'all'],
  ['a GOAWAY that excludes it', goAway(NGHTTP2_NO_ERROR, -2), 'all'],
  ['a GOAWAY with an error that excludes it', goAway(NGHTTP2_INTERNAL_ERROR, -2), 'all'],
  ['a redirect', rejectWith('SERVER_REDIRECTED'), 'all'],
  ['a learner', rejectWith('API_NOT_FOR_LEARNER'), 'all'],
  ['a GOAWAY with an error that includes it', goAway(NGHTTP2_REFUSED_STREAM, 0), 'reads'],
  ['a lost connection', (stream) => stream.session?.destroy(), 'reads'],
  [
    'a lost connection after the message',
    (stream) => send(stream, 'x').write('', () => stream.session?.destroy()),
    'reads',
  ],
  ['a timeout in the member', rejectWith('SERVER_TIMEOUT'), 'reads'],
  ['no leader', rejectWith('SERVER_NO_LEADER'), 'reads'],
  ['a diverged member', rejectWith('API_REPAIRING'), 'reads'],
  [
    "a load balancer's error page",
    (stream) => {
      stream.respond({ ':status': 502 });
      stream.end('\x01\0\0\0\0<html>');
    },
    'reads',
  ],
  ['another reset', (stream) => stream.close(NGHTTP2_INTERNAL_ERROR), 'none'],
  ['a fault of the request', rejectWith('MVCC_COMPACTED'), 'none'],
];

describe('CLIENT-I1: retries', () => {
  for (const [name, handler, repeated] of FAILURES) {
    it(`${name} -> repeats ${repeated}`, async (t) => {
      for (const isRepeatable of [false, true]) {
        const channel = await ScriptedChannel.start(t, { hasTwo: true });
        const { a, b } = channel;
        a.onCall = handler;
        const results = await Promise.all([1, 2].map(() => channel.call({ isRepeatable })));
        const served = repeated === 'all' || (repeated === 'reads' && isRepeatable) ? 2 : 1;
        const counts = [
          a.calls.length,
          b.calls.length,
          results.filter((one) => one === 'b').length,
        ];
        assert.deepEqual(counts, [1, served, served], results.join());
      }
    });
  }

  for (const [code, attempts] of [
    ['SERVER_REDIRECTED', ATTEMPTS_MAX],
    ['SERVER_NO_LEADER', 2],
    ['API_REPAIRING', 2],
    ['API_NOT_FOR_LEARNER', 1],
  ] as const) {
    it(`${code} at the only endpoint -> ${attempts} attempts, with pauses`, async (t) => {
      const channel = await ScriptedChannel.start(t);
      channel.a.onCall = rejectWith(code);
      const result = await channel.settled(channel.call({ isRepeatable: true }));
      assert.ok(result.endsWith(failureOf(code).message), result);
      assert.equal(channel.a.calls.length, attempts);
      assert.ok(channel.time.monotonicMs() >= 25 * (attempts - 1));
    });
  }

  it('a stream is replayed until its first message, and not afterwards', async (t) => {
    const channel = await ScriptedChannel.start(t);
    const { a, client } = channel;
    const received: number[] = [];
    a.onCall = (stream) => {
      if (a.calls.length === 1) return stream.close(NGHTTP2_REFUSED_STREAM);
      stream
        .on('data', (bytes: Buffer) => received.push(...bytes))
        .on('end', () => send(stream, ''));
    };
    const ended = new Promise((onEnd) => {
      const call = client.open(
        PATH,
        { isRepeatable: true },
        { onMessage: () => a.disconnect(), onEnd },
      );
      for (const byte of [7, 8]) call.send(Uint8Array.of(byte));
      call.halfClose();
    });
    assert.notEqual(await channel.settled(ended), undefined);
    assert.deepEqual([a.calls.length, received.join('')], [2, '000017000018']);
  });

  it('a write whose caller has left is not sent again', async (t) => {
    const channel = await ScriptedChannel.start(t);
    let cancel = ignore;
    channel.a.onCall = (stream) => {
      cancel();
      stream.close(NGHTTP2_REFUSED_STREAM);
    };
    await channel.settled(
      channel.call({ caller: { onCancel: (listener) => (cancel = listener) } }),
    );
    assert.equal(channel.a.calls.length, 1);
  });

  it('a read whose caller has left is cancelled at the member', async (t) => {
    const channel = await ScriptedChannel.start(t);
    let [cancel, isClosed] = [ignore, false];
    channel.a.onCall = (stream) => {
      stream.on('close', () => (isClosed = true));
      cancel();
    };
    await channel.call({
      isRepeatable: true,
      caller: { onCancel: (listener) => (cancel = listener) },
    });
    await until('the reset', () => isClosed);
  });

  it('invalid metadata fails only that call', async (t) => {
    const channel = await ScriptedChannel.start(t);
    assert.match(
      await channel.call({ metadata: { connection: 'x' } }),
      /^Internal: failed to send/,
    );
    assert.equal(await channel.call(), 'a');
  });
});
