import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { concatBytes } from '../../../src/base/bytes.ts';
import { owned } from '../../../src/base/owned-bytes.ts';
import {
  type BidiCall,
  CallForwarder,
  RelayServer,
  type ServiceMethod,
  SharedMessages,
  type UnaryCall,
} from '../../../src/grpc/index.ts';
import {
  CREDIT_SHARE,
  REQUEST_WINDOW_BYTES,
  RESPONSE_WINDOW_BYTES,
} from '../../../src/grpc/relay/batch.ts';
import { STEP_BYTES, TURN_STEPS_MAX } from '../../../src/grpc/relay/batch-queue.ts';
import {
  FORWARDED_BYTES_MAX,
  SMALL_REQUEST_RESERVE_BYTES,
} from '../../../src/grpc/relay/call-forwarder.ts';
import { CALLER_SLOTS_MAX } from '../../../src/grpc/relay/caller-slots.ts';
import { RowPages } from '../../../src/mvcc/index.ts';
import { SeededRandom } from '../../sim/seeded-random.ts';
import { FakeBidiCall, FakeUnaryCall, runOf } from '../../support/server/fake-calls.ts';

const BUSY = { code: 'ResourceExhausted', message: 'busy' } as const;

/** A relay with one method. Its three queues advance only through `step` and `settle`. */
function relayTo(method: ServiceMethod, shared = new SharedMessages(200_000)) {
  const queues: (() => void)[][] = [[], [], []];
  const scheduler = { defer: (task: () => void) => void queues[0]?.push(task) };
  const seen = { errors: [] as unknown[], bytesBack: 0, nowMs: 0 };
  const main: RelayServer = new RelayServer(new Map([['m', method]]), ['token'], {
    scheduler,
    shared,
    clock: { monotonicMs: () => seen.nowMs, pausedMsSince: () => 0, wallMs: () => 0 },
    post: (batch, chunks = []) => {
      seen.bytesBack += batch.length;
      const transfer = chunks.map(({ buffer }) => buffer as ArrayBuffer);
      const moved = structuredClone(chunks, { transfer });
      queues[1]?.push(() => thread.receive(batch, moved));
    },
    onHandlerError: (error) => seen.errors.push(error),
  });
  const post = (batch: Uint8Array) => void queues[2]?.push(() => main.receive(batch));
  const thread = new CallForwarder(
    main.plan,
    { scheduler, post, openConnections: () => CALLER_SLOTS_MAX },
    BUSY,
  );
  return {
    seen,
    step: (queue: number) => queues[queue]?.shift()?.(),
    settle() {
      while (queues.some(({ length }) => length > 0)) for (const queue of queues) queue.shift()?.();
    },
    open<Call>(call: Call, request = new Uint8Array(0)): Call {
      thread.table.get('m')?.handler(call as never, request);
      return call;
    },
  };
}

function echo(call: BidiCall): void {
  call.onMessage((message) => {
    if (!call.send(message)) call.pause();
  });
  call.onDrain(() => call.resume());
  call.onHalfClose(() => call.end());
}

function randomStreams(random: SeededRandom): void {
  let ended = 0;
  const handler = (call: BidiCall): void => {
    echo(call);
    call.onEnd(() => ended++);
  };
  const relay = relayTo({ kind: 'bidi', handler });
  const open = () => {
    const call = Object.assign(new FakeBidiCall(), { sendMax: 1 + random.below(5) });
    return { call: relay.open(call), sent: [] as Uint8Array[], got: [] as Uint8Array[] };
  };
  const streams = [open()];
  for (let step = 0; step < 400; step++) {
    const { call, sent, got } = random.pick(streams);
    const roll = random.below(100);
    if (roll < 3) streams.push(open());
    else if (roll < 5) call.cancel();
    else if (roll < 20) got.push(...call.take());
    else if (roll < 70) relay.step(random.below(3));
    else {
      sent.push(new Uint8Array(random.pick([0, 1, 7, 300, 65_520, 70_001])).fill(step));
      call.receive(sent.at(-1) as Uint8Array);
    }
  }
  for (const { call, sent, got } of streams) {
    call.sendMax = Infinity;
    call.halfClose();
    got.push(...call.take());
    relay.settle();
    got.push(...call.take());
    assert.deepEqual(got, call.cancelled ? sent.slice(0, got.length) : sent);
  }
  assert.equal(ended, streams.length);
}

describe('a relay between threads', () => {
  it('RELAY-I1: random interleavings and cancellations -> each stream gets its own messages, and completes once', () => {
    for (let seed = 1; seed <= 100; seed++) randomStreams(new SeededRandom(seed));
  });

  it('a burst of bidi streams -> queued streams keep their messages, and cancelled ones never start', () => {
    let started = 0;
    const handler = (call: BidiCall): void => {
      started++;
      relay.seen.nowMs += 10;
      echo(call);
    };
    const relay = relayTo({ kind: 'bidi', handler });
    for (let at = 0; at < 1000; at++) relay.open(new FakeBidiCall()).cancel();
    const last = relay.open(new FakeBidiCall());
    const messages = [Uint8Array.of(1), Uint8Array.of(2)];
    for (const message of messages) last.receive(message);
    relay.settle();
    assert.deepEqual(last.take(), messages);
    assert.ok(started < 10, `${started} handlers ran`);
  });

  it('RELAY-I1: a response races with a cancellation -> the next call gets its own response', () => {
    const relay = relayTo({ kind: 'unary', handler: (call, request) => call.reply([request]) });
    relay.open(new FakeUnaryCall(), Uint8Array.of(1)).cancel();
    const next = relay.open(new FakeUnaryCall(), Uint8Array.of(2));
    relay.settle();
    assert.deepEqual(next.response, Uint8Array.of(2));
  });

  it('RELAY-I5: a long response -> posted over several turns; a later one waits for it', () => {
    const chunks = Array.from({ length: 4 * TURN_STEPS_MAX }, (_, at) =>
      new Uint8Array(STEP_BYTES).fill(at),
    );
    const relay = relayTo({
      kind: 'unary',
      handler: (call, request) => call.reply(request.length === 0 ? chunks : [request]),
    });
    const long = relay.open(new FakeUnaryCall());
    const short = relay.open(new FakeUnaryCall(), Uint8Array.of(1));
    for (const queue of [0, 2]) relay.step(queue);
    let tasks = 0;
    for (; relay.seen.bytesBack === 0 && tasks < 100; tasks++) relay.step(0);
    // One task ends the turn in which the calls ran, and four tasks copy the response.
    assert.equal(tasks, 5);
    for (let step = 0; step < chunks.length; step++) relay.step(1);
    assert.ok(Buffer.concat(chunks).equals(long.response ?? Buffer.of()));
    assert.equal(short.isOver, false);
    relay.settle();
    assert.deepEqual(short.response, Uint8Array.of(1));
  });

  it('RELAY-I6: whole pages -> transferred, not copied; a cached value stays on the main thread', () => {
    const cached = owned(new Uint8Array(50_000).fill(7));
    const rows = new RowPages();
    for (let at = 0; at < 100; at++) rows.add(new Uint8Array(2500).fill(at), 99 - at);
    const pages = rows.chunks();
    // A spool cuts pages in two.
    const response = [
      Uint8Array.of(1),
      ...pages.flatMap((page) => [page.subarray(0, 9), page.subarray(9)]),
      cached,
    ];
    const expected = concatBytes(response);
    const relay = relayTo({ kind: 'unary', handler: (call) => call.reply(response) });
    const call = relay.open(new FakeUnaryCall());
    relay.settle();
    assert.deepEqual(call.response, expected);
    assert.deepEqual(
      pages.map(({ buffer }) => buffer.byteLength),
      [0, 0, 0, 0],
    );
    assert.equal(cached.length, 50_000);
  });

  it('RELAY-I6: rows of any sizes, cached or not, and cancelled calls -> each response is intact', () => {
    const random = new SeededRandom(1);
    const expected: Uint8Array[] = [];
    const handler = (call: UnaryCall, [number = 0]: Uint8Array): void => {
      const rows = new RowPages();
      const count = 1 + random.below(number % 10 === 0 ? 3000 : 150);
      for (let at = 0; at < count; at++) {
        const row = new Uint8Array(random.below(random.below(20) === 0 ? 90_000 : 4000)).fill(
          number + at,
        );
        rows.add(random.below(2) === 0 ? owned(row) : row, random.below(2 * (count - at)));
      }
      expected[number] = concatBytes(rows.chunks());
      call.reply(rows.chunks());
    };
    const relay = relayTo({ kind: 'unary', handler });
    const calls = Array.from({ length: 60 }, (_, number) => {
      const call = relay.open(new FakeUnaryCall(), Uint8Array.of(number));
      for (let step = random.below(20); step > 0; step--) relay.step(random.below(3));
      if (number % 7 === 3) call.cancel();
      return call;
    });
    relay.settle();
    assert.deepEqual(relay.seen.errors, []);
    for (const [number, { response = Buffer.of() }] of calls.entries())
      if (number % 7 !== 3)
        assert.equal(Buffer.compare(response, expected[number] as Uint8Array), 0, `${number}`);
  });

  it('RELAY-I5: a message in chunks for several streams -> copied once, and sent in order', () => {
    const calls: BidiCall[] = [];
    const relay = relayTo({ kind: 'bidi', handler: (call) => void calls.push(call) });
    const clients = [relay.open(new FakeBidiCall()), relay.open(new FakeBidiCall())];
    relay.settle();
    const chunks = [new Uint8Array(1000).fill(1), new Uint8Array(1001).fill(2)];
    for (const message of [Uint8Array.of(3), chunks, Uint8Array.of(4)]) {
      for (const call of calls) call.send(message);
    }
    relay.settle();
    const expected = [Uint8Array.of(3), concatBytes(chunks), Uint8Array.of(4)];
    for (const client of clients) assert.deepEqual(client.take(), expected);
    assert.ok(relay.seen.bytesBack < 3000);
  });

  it('RELAY-I2: a client that does not read -> its requests stay buffered in its connection', () => {
    const relay = relayTo({ kind: 'bidi', handler: echo });
    const call = relay.open(Object.assign(new FakeBidiCall(), { sendMax: 1 }));
    for (let at = 0; at < 1000; at++) call.receive(new Uint8Array(1024));
    relay.settle();
    assert.ok(call.waiting >= 1000 - REQUEST_WINDOW_BYTES / 1024, `${call.waiting}`);
  });

  it('RELAY-I2: FORWARDED_BYTES_MAX in flight -> large requests are rejected, small ones after their reserve', () => {
    const held: UnaryCall[] = [];
    const relay = relayTo({ kind: 'unary', handler: (call) => held.push(call) });
    const admitted = (request: Uint8Array<ArrayBuffer>): number => {
      let count = 0;
      for (; relay.open(new FakeUnaryCall(), request).failure !== BUSY; count++) relay.settle();
      return count;
    };
    const [large, small] = [new Uint8Array(FORWARDED_BYTES_MAX / 64), new Uint8Array(65_536 - 256)];
    assert.equal(admitted(large), 64);
    assert.equal(admitted(small), SMALL_REQUEST_RESERVE_BYTES / 65_536);
    held[0]?.reply(Uint8Array.of());
    relay.settle();
    assert.deepEqual([admitted(large), admitted(small)], [0, 64]);
  });

  it('RELAY-I4: calls with and without a deadline -> each handler sees its own remaining time', () => {
    const held: UnaryCall[] = [];
    const relay = relayTo({ kind: 'unary', handler: (call) => held.push(call) });
    for (const timeoutMs of [100.5, undefined, 0, 10, 1e12]) {
      relay.open(Object.assign(new FakeUnaryCall(), { timeoutMs }));
    }
    relay.settle();
    relay.seen.nowMs += 30;
    assert.deepEqual(
      held.map(({ timeoutMs }) => timeoutMs),
      [70, undefined, 0, 0, 2 ** 31 - 31],
    );
  });

  it('more than CALLER_SLOTS_MAX addresses, changing and long tokens -> each call has its own caller', () => {
    const relay = relayTo({
      kind: 'unary',
      handler: (call) => {
        call.user = `${call.peer} ${call.metadata('token')}`;
      },
    });
    const calls = Array.from({ length: 3 * CALLER_SLOTS_MAX }, (_, at) => {
      const token = at % 1000 === 1 ? 'é'.repeat(3000) : `t${at >> 2}`;
      const peer = `p${at % 2 === 0 ? at : 1}`;
      return relay.open(Object.assign(new FakeUnaryCall(at % 7 === 0 ? {} : { token }), { peer }));
    });
    relay.settle();
    for (const call of calls) assert.equal(call.user, `${call.peer} ${call.metadata('token')}`);
  });

  it('one message to a hundred streams -> its bytes are relayed once', () => {
    const message = new Uint8Array(10_000).fill(3);
    const relay = relayTo({ kind: 'bidi', handler: (call) => call.send(message) });
    const calls = Array.from({ length: 100 }, () => relay.open(new FakeBidiCall()));
    relay.settle();
    for (const { sent } of calls) assert.deepEqual(sent, [message]);
    assert.ok(relay.seen.bytesBack < 2 * message.length);
  });

  it('1000 expensive calls on one connection -> another is not starved, and cancelled calls never run', () => {
    const order: string[] = [];
    const relay = relayTo({
      kind: 'unary',
      handler: (call) => {
        relay.seen.nowMs = order.push(call.peer);
      },
    });
    const calls = Array.from({ length: 1000 }, () => relay.open(new FakeUnaryCall()));
    relay.open(Object.assign(new FakeUnaryCall(), { peer: 'other' }));
    for (const call of calls.slice(500)) call.cancel();
    relay.settle();
    assert.equal(order.length, 501);
    assert.ok(order.slice(0, 20).includes('other'));
  });

  it('clients of a unix socket, which share one address -> each connection has its own queue', () => {
    const order: (string | undefined)[] = [];
    const relay = relayTo({
      kind: 'unary',
      handler: (call) => {
        assert.equal(call.peer, '@');
        relay.seen.nowMs = order.push(call.metadata('token'));
      },
    });
    const open = (token: string, connection: string) =>
      relay.open(Object.assign(new FakeUnaryCall({ token }), { peer: '@', connection }));
    for (let at = 0; at < 100; at++) open('noisy', 'a');
    open('quiet', 'b');
    relay.settle();
    assert.ok(order.slice(0, 20).includes('quiet'));
  });

  it('a handler that throws -> Internal, and it is reported', () => {
    const relay = relayTo({ kind: 'unary', handler: (call) => call.metadata('not relayed') });
    const call = relay.open(new FakeUnaryCall());
    relay.settle();
    assert.deepEqual([call.failure?.code, relay.seen.errors.length], ['Internal', 1]);
  });
});

/** Opens one relayed stream, and returns its handler's side and its client's side. */
function streamOver(shared?: SharedMessages) {
  const served: BidiCall[] = [];
  const relay = relayTo({ kind: 'bidi', handler: (call) => void served.push(call) }, shared);
  const client = relay.open(new FakeBidiCall());
  relay.settle();
  const stream = { relay, client, call: served[0] as BidiCall, drains: 0 };
  stream.call.onDrain(() => stream.drains++);
  return stream;
}

/** Sends 1000-byte messages until `send` returns false, and returns their number. */
function fill(call: BidiCall, between = (): void => undefined): number {
  let count = 1;
  for (; call.send(new Uint8Array(1000)); count++) between();
  return count;
}

describe('the response flow-control window', () => {
  it('RELAY-I2: a stalled connection thread -> one window is sent, and more once it runs', () => {
    const stream = streamOver();
    const count = fill(stream.call);
    assert.ok(
      count > RESPONSE_WINDOW_BYTES / 1100 && count <= RESPONSE_WINDOW_BYTES / 1000,
      `${count}`,
    );
    stream.relay.settle();
    assert.deepEqual([stream.client.take().length, stream.drains], [count, 1]);
    assert.ok(fill(stream.call) >= (1 - CREDIT_SHARE) * count);
  });

  it('RELAY-I2: a client that stops reading -> gets one more message, and a full window when it resumes', () => {
    const stream = streamOver();
    stream.client.sendMax = 3;
    assert.equal(
      fill(stream.call, () => stream.relay.settle()),
      4,
    );
    stream.relay.settle();
    assert.equal(stream.drains, 0);
    stream.client.take();
    stream.relay.settle();
    assert.equal(stream.drains, 1);
    assert.equal(fill(stream.call), fill(streamOver().call));
  });

  it('backpressure that clears within a turn -> the main thread is not notified', () => {
    const { relay, client, call } = streamOver();
    client.sendMax = 1;
    call.send(Uint8Array.of(1));
    for (const queue of [0, 1]) relay.step(queue);
    assert.equal(client.take().length, 1);
    relay.settle();
    assert.equal(call.send(Uint8Array.of(2)), true);
  });
});

describe('large messages over relays', () => {
  it('RELAY-I3: sent to several threads -> shared through the ring, or copied to each batch if it is full', () => {
    const shared = new SharedMessages(15_000);
    const streams = [streamOver(shared), streamOver(shared), streamOver(shared)];
    const messages = [1, 2].map((byte) => new Uint8Array(10_000).fill(byte));
    for (const message of messages) for (const { call } of streams) call.send(message);
    for (const { relay, client } of streams) {
      relay.settle();
      assert.deepEqual(client.take(), messages);
      assert.equal(Math.floor(relay.seen.bytesBack / 10_000), 1);
    }
  });

  it("RELAY-I3: the client has cancelled -> the message's space in the ring is freed", () => {
    const shared = new SharedMessages(15_000);
    const { relay, client, call } = streamOver(shared);
    call.send(new Uint8Array(10_000));
    client.cancel();
    relay.settle();
    assert.equal(shared.offer(new Uint8Array(10_000)), 0);
  });
});

describe('message batches over a relay', () => {
  it('one batch for many streams -> relayed once; each stream gets its messages, then later ones', () => {
    const served: BidiCall[] = [];
    const relay = relayTo({ kind: 'bidi', handler: (call) => void served.push(call) });
    const calls = Array.from({ length: 10 }, () => relay.open(new FakeBidiCall()));
    relay.settle();
    const messages = [1, 2, 3].map((byte) => new Uint8Array(1000).fill(byte));
    const last = Uint8Array.of(4);
    const batch = runOf(messages);
    for (const call of served) call.sendMany?.(batch);
    for (const call of served) call.send(last);
    relay.settle();
    for (const call of calls) assert.deepEqual(call.take(), [...messages, last]);
    assert.ok(relay.seen.bytesBack < 4000);
  });
});
