import assert from 'node:assert/strict';
import { Writable } from 'node:stream';
import { beforeEach, describe, it } from 'node:test';
import { BoundedLog } from '../../../../src/base/bounded-log.ts';
import { Entry, Message, MessageType } from '../../../../src/pb/index.ts';
import { DeferredEvents } from '../../../../src/server/peer/deferred-events.ts';
import { PeerClient } from '../../../../src/server/peer/dial/peer-client.ts';
import type { PeerContext, PeerView } from '../../../../src/server/peer/peer-context.ts';
import { PeerCounters } from '../../../../src/server/peer/peer-meters.ts';
import { PeerStatus } from '../../../../src/server/peer/peer-status.ts';
import {
  HEARTBEAT_PERIOD_MS,
  STREAM_QUEUE_BYTES_MAX,
  STREAM_QUEUE_MAX,
  STREAM_WRITE_TIMEOUT_MS,
  StreamWriter,
} from '../../../../src/server/peer/stream-writer.ts';
import { MessageDecoder } from '../../../../src/server/peer/wire/message-stream.ts';
import { RecordingLogger } from '../../../support/fakes/recording-logger.ts';
import { ManualTime } from '../../../support/peer/manual-time.ts';
import { MemorySnapshots, RecordedEvents } from '../../../support/peer/recorded-events.ts';

const PEER = 2n;

/** A connection that accepts bytes only when `take` is called. */
class SlowSink extends Writable {
  readonly written: Buffer[] = [];
  #pending: (() => void) | undefined;

  /** Copies the bytes, as a `StreamSink` must. */
  override write(bytes: Uint8Array): boolean {
    return super.write(Buffer.from(bytes));
  }

  override _write(chunk: Buffer, _: BufferEncoding, done: () => void): void {
    this.written.push(chunk);
    this.#pending = done;
  }

  /** Accepts the last write, and waits until the writer has reacted to that. */
  async take(): Promise<void> {
    const done = this.#pending;
    this.#pending = undefined;
    done?.();
    await new Promise((resolve) => setImmediate(resolve));
  }
}

function message(index: number, bytes = 0): Message {
  const entries = bytes === 0 ? [] : [Entry.create({ index, data: new Uint8Array(bytes) })];
  return Message.create({ type: MessageType.MsgHeartbeat, from: 1n, to: PEER, index, entries });
}

describe('stream writer', () => {
  let time: ManualTime;
  let recorded: RecordedEvents;
  let view: PeerView;
  let writer: StreamWriter;
  let sink: SlowSink;

  beforeEach(() => {
    time = new ManualTime();
    recorded = new RecordedEvents();
    const logger = new RecordingLogger();
    const counters = new PeerCounters();
    const boundedLog = new BoundedLog(logger, { clock: time, scheduler: time }, 1);
    const becameActive = (): void => undefined;
    const status = new PeerStatus(PEER, counters, {
      clock: time,
      logger,
      boundedLog,
      gone: () => undefined,
      becameActive,
    });
    view = { id: PEER, status, counters, boundedLog };
    const context: PeerContext = {
      identity: { memberId: 1n, clusterId: 9n, peerURLs: [] },
      clock: time,
      scheduler: time,
      logger,
      client: new PeerClient({ dialTimeoutMs: 1000 }, time),
      events: new DeferredEvents(recorded, time),
      snapshots: new MemorySnapshots(),
      receive: () => undefined,
      respond: () => undefined,
    };
    writer = new StreamWriter('message', view, context);
    sink = new SlowSink();
    writer.attach(sink);
  });

  const settled = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
  const indexes = (chunks: readonly Buffer[]): number[] =>
    new MessageDecoder().decode(Buffer.concat(chunks)).map(({ index }) => index);

  it('messages of one turn -> one write', async () => {
    for (let i = 0; i < 3; i++) assert.ok(writer.queue(message(i)));
    writer.flush();
    assert.equal(sink.written.length, 1);
    assert.deepEqual(indexes(sink.written), [0, 1, 2]);
    assert.equal(view.counters.sentBytes, sink.written[0]?.length);
    writer.checkInvariants();
    await sink.take();
  });

  it('backpressure -> messages are queued, then written in order', async () => {
    writer.queue(message(0, 2 << 20));
    writer.flush();
    for (let i = 1; i < 5; i++) writer.queue(message(i));
    writer.flush();
    assert.equal(sink.written.length, 1);
    writer.checkInvariants();
    await sink.take();
    assert.deepEqual(indexes(sink.written), [0, 1, 2, 3, 4]);
    writer.checkInvariants();
  });

  it('STREAM_QUEUE_MAX messages are queued -> the next is rejected (PEER-I3)', () => {
    for (let i = 0; i < STREAM_QUEUE_MAX; i++) assert.ok(writer.queue(message(i)));
    assert.equal(writer.queue(message(0)), false);
  });

  it('one message may exceed STREAM_QUEUE_BYTES_MAX, but the next is rejected (PEER-I3)', () => {
    assert.ok(writer.queue(message(1, STREAM_QUEUE_BYTES_MAX + 1)));
    assert.equal(writer.queue(message(2)), false);
  });

  it('an idle stream -> heartbeats; a blocked connection -> destroyed after the write timeout', async () => {
    time.advance(HEARTBEAT_PERIOD_MS);
    assert.equal(sink.written.length, 1);
    assert.deepEqual(indexes(sink.written), []);
    writer.queue(message(0, 2 << 20));
    writer.flush();
    time.advance(STREAM_WRITE_TIMEOUT_MS - 1);
    assert.ok(writer.isWorking);
    time.advance(HEARTBEAT_PERIOD_MS + 1);
    assert.equal(writer.isWorking, false);
    assert.ok(sink.destroyed);
    assert.equal(view.status.isActive, false);
    await settled();
    assert.deepEqual(recorded.others, [`unreachable ${PEER}`]);
    assert.equal(time.timers, 0);
  });

  it('the connection breaks with unsent messages -> the peer is reported unreachable once', async () => {
    writer.queue(message(0));
    writer.flush();
    sink.destroy(new TypeError('broken'));
    await settled();
    assert.equal(writer.isWorking, false);
    assert.equal(view.counters.sentFailures, 1);
    await settled();
    assert.deepEqual(recorded.others, [`unreachable ${PEER}`]);
  });

  it('the peer redials -> the previous connection is closed, and the new one is used', async () => {
    const next = new SlowSink();
    writer.attach(next);
    await settled();
    assert.ok(sink.writableEnded);
    assert.ok(writer.isWorking);
    writer.queue(message(7));
    writer.flush();
    assert.deepEqual(indexes(next.written), [7]);
    await settled();
    assert.deepEqual(recorded.others, []);
  });

  it('stop -> the connection is closed, and no timer remains (PEER-I7)', () => {
    writer.stop();
    assert.ok(sink.writableEnded);
    assert.equal(time.timers, 0);
  });
});
