import assert from 'node:assert/strict';
import { describe, it, mock } from 'node:test';
import {
  AppliedReads,
  LinearizableReads,
  READS_WAITING_MAX,
  type WaitingRead,
} from '../../../../../src/member/runtime/node/reads.ts';
import { RecordingLogger } from '../../../../support/fakes/recording-logger.ts';

/** Creates reads that record their runs and failures in `seen`. */
class ReadRecorder {
  readonly seen: string[] = [];

  read(name: string, then: () => void = () => undefined): WaitingRead {
    return {
      run: () => {
        this.seen.push(name);
        then();
      },
      fail: (error) => this.seen.push(`${name}: ${error.code}`),
    };
  }
}

const clockAt = (nowMs: number, pausedMs = 0) => ({
  monotonicMs: () => nowMs,
  pausedMsSince: () => pausedMs,
});

describe('linearizable reads', () => {
  it('NODE-I2: queued reads share a ReadIndex round; later reads wait for the next round', () => {
    const { seen, reads, read } = withReads();
    reads.add(read('a'));
    reads.add(read('b'));
    reads.startRound(0);
    reads.add(read('c'));
    reads.confirmed(1n, 5);
    reads.applied(4);
    assert.deepEqual(seen, []);
    reads.applied(5);
    assert.deepEqual(seen, ['a', 'b']);
  });

  it('reads are queued when a round is confirmed -> their round does not wait for other input', () => {
    const { reads, read, wake } = withReads();
    reads.add(read('a'));
    reads.startRound(0);
    reads.add(read('b'));
    reads.confirmed(1n, 5);
    assert.equal(wake.mock.callCount(), 1);
  });

  it('NODE-I2: rounds overlap -> a response confirms its own and the earlier ones', () => {
    const { seen, reads } = withThreeRounds();
    reads.confirmed(2n, 5);
    reads.confirmed(1n, 4);
    reads.applied(5);
    assert.deepEqual(seen, ['a', 'b']);
  });

  it('rounds overlap -> they share one retry', () => {
    const { seen, sent, reads } = withThreeRounds();
    for (const nowMs of [500, 600]) reads.retryIfOverdue(nowMs);
    reads.confirmed(4n, 5);
    reads.applied(5);
    assert.deepEqual([sent.length, seen], [4, ['a', 'b', 'c']]);
  });

  it('NODE-I2: the oldest round times out -> the later ones get a full timeout together, as in etcd', () => {
    const { seen, reads } = withThreeRounds();
    reads.expire(clockAt(1100));
    reads.startRound(1100);
    reads.expire(clockAt(2099));
    assert.deepEqual(seen, ['a: SERVER_TIMEOUT']);
    reads.expire(clockAt(2100));
    assert.deepEqual([seen.length, reads.slowRounds], [3, 2]);
  });

  it('NODE-I2: the oldest round is confirmed late -> the timeouts of the later ones start then', () => {
    const { seen, reads } = withThreeRounds();
    reads.expire(clockAt(900));
    reads.confirmed(2n, 5);
    reads.expire(clockAt(1899));
    assert.deepEqual(seen, ['a: SERVER_TIMEOUT']);
    reads.expire(clockAt(1900));
    assert.equal(seen.length, 3);
  });

  it("a retry, a timeout and a late ReadIndex response -> etcd's log messages", () => {
    const { logger, reads, read } = withReads();
    reads.add(read('a'));
    reads.startRound(0);
    reads.retryIfOverdue(499);
    reads.retryIfOverdue(500);
    reads.expire(clockAt(1000));
    reads.confirmed(6n, 1);
    reads.confirmed(2n, 1);
    assert.deepEqual(
      logger.lines.map(({ message, fields }) => [message, fields]),
      [
        [
          'waiting for ReadIndex response took too long, retrying',
          { 'sent-request-id': 1n, 'retry-timeout': '500ms' },
        ],
        [
          'timed out waiting for read index response (local node might have slow network)',
          { timeout: '1s' },
        ],
        [
          'ignored out-of-date read index response; local node read indexes queueing up and waiting to be in sync with leader',
          { 'received-request-id': 2n },
        ],
      ],
    );
  });

  it('the time slice runs out -> the other reads are deferred, and each completes once', () => {
    const { seen, reads, read } = withReads();
    for (let at = 0; at < 10; at++) reads.add(read(String(at)));
    reads.startRound(0);
    reads.confirmed(1n, 5);
    assert.equal(
      reads.applied(5, () => true),
      true,
    );
    assert.deepEqual(seen, ['0', '1', '2', '3']);
    assert.equal(
      reads.applied(5, () => seen.length === 8),
      true,
    );
    reads.expire(clockAt(1000));
    assert.equal(
      reads.applied(5, () => true),
      false,
    );
    assert.deepEqual(seen.slice(7), ['7', '8: SERVER_TIMEOUT', '9: SERVER_TIMEOUT']);
  });

  it('NODE-I2: a duplicate response, or one with an unknown ID -> is ignored', () => {
    const { seen, reads, read } = withReads();
    reads.add(read('a'));
    reads.startRound(0);
    reads.confirmed(1n, 5);
    reads.confirmed(1n, 3);
    reads.confirmed(9n, 1);
    reads.applied(4);
    assert.deepEqual(seen, []);
  });

  it('NODE-I2: no response within the timeout, counted from the start of the round -> SERVER_TIMEOUT', () => {
    const { seen, reads, read } = withReads();
    reads.add(read('asked'));
    reads.startRound(0);
    reads.add(read('forming'));
    reads.expire(clockAt(999));
    assert.deepEqual(seen, []);
    reads.expire(clockAt(1000));
    assert.deepEqual(seen, ['asked: SERVER_TIMEOUT']);
    reads.startRound(1000);
    reads.expire(clockAt(1999));
    assert.equal(seen.length, 1);
    reads.expire(clockAt(2000));
    assert.deepEqual(seen, ['asked: SERVER_TIMEOUT', 'forming: SERVER_TIMEOUT']);
    reads.confirmed(1n, 1);
    reads.applied(1);
    assert.equal(seen.length, 2, 'a late response is ignored');
    assert.deepEqual([reads.slowRounds, reads.failedRounds], [2, 0], 'counted by round');
  });

  it('the leader changed -> the unconfirmed round is repeated with a new ID', () => {
    const { seen, reads, read } = withReads();
    reads.add(read('confirmed'));
    reads.startRound(0);
    reads.confirmed(1n, 7);
    reads.add(read('asked'));
    reads.startRound(0);
    reads.add(read('forming'));
    reads.leaderChanged(100);
    reads.applied(7);
    assert.deepEqual(seen, ['confirmed']);
    reads.confirmed(3n, 8);
    reads.applied(8);
    assert.deepEqual(seen, ['confirmed', 'asked']);
    assert.deepEqual([reads.slowRounds, reads.failedRounds], [0, 1], 'counted by round');
  });

  for (const id of [1n, 2n, 3n]) {
    it(`NODE-I26: two retries -> a response to request ${id} confirms the round, and no later one`, () => {
      const { seen, sent, reads, read } = withReads();
      reads.add(read('a'));
      reads.startRound(0);
      reads.retry(100);
      reads.retryIfOverdue(599);
      assert.deepEqual(sent, [1n, 2n], 'any retry restarts the timer');
      reads.retryIfOverdue(600);
      reads.confirmed(id, 1);
      reads.retry(700);
      assert.deepEqual(sent, [1n, 2n, 3n], 'a confirmed round is not retried');
      reads.add(read('b'));
      reads.startRound(700);
      for (const late of [1n, 2n, 3n]) reads.confirmed(late, 1);
      reads.applied(1);
      assert.deepEqual(seen, ['a']);
    });
  }

  it('READS_WAITING_MAX reads wait -> SERVER_TOO_MANY_REQUESTS until some have ended', () => {
    const { seen, reads, read } = withReads();
    const waiting: WaitingRead = { run: () => undefined, fail: () => undefined };
    for (let i = 0; i < READS_WAITING_MAX; i++) reads.add(waiting);
    reads.add(read('one more'));
    assert.deepEqual(seen, ['one more: SERVER_TOO_MANY_REQUESTS']);
    reads.startRound(0);
    reads.confirmed(1n, 1);
    reads.applied(1);
    reads.add(read('then'));
    assert.equal(seen.length, 1);
  });
});

describe('applied reads', () => {
  it('NODE-I3: a read runs as soon as its index is applied, in arrival order', () => {
    const recorder = new ReadRecorder();
    const reads = new AppliedReads();
    reads.add(recorder.read('now'), { index: 3, applied: 3, nowMs: 0 });
    reads.add(recorder.read('at 5'), { index: 5, applied: 3, nowMs: 0 });
    reads.add(recorder.read('at 6'), { index: 6, applied: 3, nowMs: 0 });
    assert.deepEqual(recorder.seen, ['now']);
    reads.applied(5);
    reads.applied(6);
    assert.deepEqual(recorder.seen, ['now', 'at 5', 'at 6']);
  });

  it('NODE-I3: a read added by a running read -> does not overtake the waiting reads', () => {
    const recorder = new ReadRecorder();
    const reads = new AppliedReads();
    const at = { index: 5, applied: 3, nowMs: 0 };
    const third = (): void => reads.add(recorder.read('third'), { ...at, applied: 5 });
    reads.add(recorder.read('first', third), at);
    reads.add(recorder.read('second'), at);
    reads.applied(5);
    assert.deepEqual(recorder.seen, ['first', 'second', 'third']);
  });

  it('not applied within a second -> SERVER_TIMEOUT_WAIT_APPLIED', () => {
    const recorder = new ReadRecorder();
    const reads = new AppliedReads();
    reads.add(recorder.read('a'), { index: 5, applied: 3, nowMs: 0 });
    reads.add(recorder.read('b'), { index: 5, applied: 3, nowMs: 1 });
    reads.expire(clockAt(999));
    assert.deepEqual(recorder.seen, []);
    reads.expire(clockAt(1000));
    assert.deepEqual(recorder.seen, ['a: SERVER_TIMEOUT_WAIT_APPLIED']);
  });

  it('READS_WAITING_MAX reads wait -> SERVER_TOO_MANY_REQUESTS', () => {
    const recorder = new ReadRecorder();
    const reads = new AppliedReads();
    const waiting: WaitingRead = { run: () => undefined, fail: () => undefined };
    const at = { index: 5, applied: 3, nowMs: 0 };
    for (let i = 0; i < READS_WAITING_MAX; i++) reads.add(waiting, at);
    reads.add(recorder.read('one more'), at);
    assert.deepEqual(recorder.seen, ['one more: SERVER_TOO_MANY_REQUESTS']);
  });
});

function withThreeRounds() {
  const parts = withReads();
  for (const [at, name] of ['a', 'b', 'c'].entries()) {
    parts.reads.add(parts.read(name));
    parts.reads.startRound(10 * at);
  }
  return parts;
}

function withReads() {
  const recorder = new ReadRecorder();
  const logger = new RecordingLogger();
  const wake = mock.fn();
  const sent: bigint[] = [];
  const requestReadIndex = (): bigint => {
    const id = BigInt(sent.length + 1);
    sent.push(id);
    return id;
  };
  return {
    seen: recorder.seen,
    logger,
    sent,
    reads: new LinearizableReads(1000, {
      logger,
      requestReadIndex,
      mayOverlap: () => true,
      scheduler: { after: () => ({ cancel: () => undefined }) },
      wake,
    }),
    wake,
    read: (name: string) => recorder.read(name),
  };
}
