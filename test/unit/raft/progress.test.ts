import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Progress, type ProgressState } from '../../../src/raft/progress.ts';

type Input =
  | 'sent'
  | 'accepted'
  | 'accepted-stale'
  | 'rejected'
  | 'rejected-stale'
  | 'heartbeat'
  | 'unreachable'
  | 'snapshot sent'
  | 'snapshot delivered'
  | 'snapshot lost'
  | 'snapshot not needed';
/** state, match, next, paused */
type Expected = readonly [ProgressState, number, number, boolean];

function progressOf(match: number, next: number, messagesMax = 512): Progress {
  return new Progress({ match, next }, { messagesMax, bytesMax: 1000 });
}

/**
 * `probe` has an append after index 9 in flight; `replicate` has match 5 and has sent 6 to 12;
 * `snapshot` has a pending snapshot at index 20.
 */
const make: Record<ProgressState, () => Progress> = {
  probe: () => {
    const progress = progressOf(5, 10);
    progress.sentEntries(2, 20);
    return progress;
  },
  replicate: () => {
    const progress = progressOf(0, 6);
    progress.maybeUpdate(5);
    progress.sentEntries(7, 70);
    return progress;
  },
  snapshot: () => {
    const progress = progressOf(5, 10);
    progress.becomeSnapshot(20);
    return progress;
  },
};

const inputs: Record<Input, (progress: Progress) => void> = {
  sent: (progress) => progress.sentEntries(1, 10),
  accepted: (progress) => assert.equal(progress.maybeUpdate(11), true),
  'accepted-stale': (progress) => assert.equal(progress.maybeUpdate(3), false),
  rejected: (progress) => progress.maybeDecrTo(9, 7),
  'rejected-stale': (progress) => assert.equal(progress.maybeDecrTo(4, 2), false),
  heartbeat: (progress) => progress.resume(),
  unreachable: (progress) => progress.reportUnreachable(),
  'snapshot sent': (progress) => progress.becomeSnapshot(20),
  'snapshot delivered': (progress) => progress.reportSnapshot(true),
  'snapshot lost': (progress) => progress.reportSnapshot(false),
  'snapshot not needed': (progress) => progress.abortSnapshot(),
};

const table: Record<ProgressState, Record<Input, Expected | 'assertion'>> = {
  probe: {
    sent: 'assertion',
    accepted: ['replicate', 11, 12, false],
    'accepted-stale': ['probe', 5, 10, true],
    rejected: ['probe', 5, 8, false],
    'rejected-stale': ['probe', 5, 10, true],
    heartbeat: ['probe', 5, 10, false],
    unreachable: ['probe', 5, 10, true],
    'snapshot sent': 'assertion',
    'snapshot delivered': ['probe', 5, 10, true],
    'snapshot lost': ['probe', 5, 10, true],
    'snapshot not needed': ['probe', 5, 10, true],
  },
  replicate: {
    sent: ['replicate', 5, 14, false],
    accepted: ['replicate', 11, 13, false],
    'accepted-stale': ['replicate', 5, 13, false],
    rejected: ['probe', 5, 6, false],
    'rejected-stale': ['replicate', 5, 13, false],
    heartbeat: ['replicate', 5, 13, false],
    unreachable: ['probe', 5, 6, false],
    'snapshot sent': ['snapshot', 5, 21, true],
    'snapshot delivered': ['replicate', 5, 13, false],
    'snapshot lost': ['replicate', 5, 13, false],
    'snapshot not needed': ['replicate', 5, 13, false],
  },
  snapshot: {
    sent: 'assertion',
    accepted: ['snapshot', 11, 21, true],
    'accepted-stale': ['snapshot', 5, 21, true],
    rejected: ['snapshot', 5, 21, true],
    'rejected-stale': ['snapshot', 5, 21, true],
    heartbeat: ['snapshot', 5, 21, true],
    unreachable: ['snapshot', 5, 21, true],
    'snapshot sent': 'assertion',
    'snapshot delivered': ['probe', 5, 21, true],
    'snapshot lost': ['probe', 5, 6, true],
    'snapshot not needed': ['replicate', 5, 6, false],
  },
};

describe('progress: every state and input', () => {
  for (const [state, cells] of Object.entries(table)) {
    for (const [input, expected] of Object.entries(cells)) {
      it(`${state} + ${input} -> ${String(expected)}`, () => {
        const progress = make[state as ProgressState]();
        const act = (): void => inputs[input as Input](progress);
        if (expected === 'assertion') {
          assert.throws(act, { name: 'InvariantError' });
          return;
        }
        act();
        progress.checkInvariants();
        const { state: now, match, next, isPaused } = progress;
        assert.deepEqual([now, match, next, isPaused], expected);
      });
    }
  }

  it('a rejection whose hint is below match -> probing starts after match', () => {
    const progress = make.probe();
    assert.equal(progress.maybeDecrTo(9, 1), true);
    assert.equal(progress.next, 6);
  });

  it('a rejection of match itself -> the probe is not repeated before the next heartbeat', () => {
    const progress = make.probe();
    progress.maybeDecrTo(9, 1);
    progress.sentEntries(1, 10);
    assert.deepEqual([progress.maybeDecrTo(5, 1), progress.isPaused], [false, true]);
  });

  it('a rejection whose hint is above the rejected index -> next still decreases', () => {
    const progress = make.probe();
    assert.equal(progress.maybeDecrTo(9, 50), true);
    assert.equal(progress.next, 9);
  });

  it('a response that only confirms match -> ends probing', () => {
    const progress = progressOf(5, 10);
    assert.equal(progress.maybeUpdate(5), true);
    assert.deepEqual([progress.state, progress.next], ['replicate', 6]);
    assert.equal(progress.maybeUpdate(5), false);
  });

  it('an empty probe -> does not pause', () => {
    const progress = progressOf(5, 10);
    progress.sentEntries(0, 0);
    assert.equal(progress.isPaused, false);
  });

  it('an acknowledgement beyond the pending snapshot -> probing resumes after it', () => {
    const progress = make.snapshot();
    progress.maybeUpdate(30);
    progress.reportSnapshot(true);
    assert.deepEqual([progress.state, progress.match, progress.next], ['probe', 30, 31]);
  });
});

describe('progress: the in-flight window', () => {
  it('full -> paused; a response frees the appends that it covers', () => {
    const progress = progressOf(0, 1, 2);
    progress.maybeUpdate(0);
    progress.sentEntries(3, 30);
    assert.deepEqual([progress.canSendEntries, progress.isPaused], [true, false]);
    progress.sentEntries(3, 30);
    assert.deepEqual([progress.canSendEntries, progress.isPaused], [false, true]);
    progress.maybeUpdate(2);
    assert.deepEqual(
      [progress.canSendEntries, progress.isPaused],
      [false, false],
      'one may be asked',
    );
    progress.sentEntries(0, 0);
    assert.equal(progress.isPaused, true);
    progress.maybeUpdate(3);
    assert.deepEqual([progress.canSendEntries, progress.isPaused], [true, false]);
  });

  it('full, and a heartbeat response -> one empty append, to detect lost appends', () => {
    const progress = progressOf(0, 1, 1);
    progress.maybeUpdate(0);
    progress.sentEntries(3, 30);
    progress.resume();
    assert.deepEqual([progress.canSendEntries, progress.isPaused], [false, false]);
    progress.sentEntries(0, 0);
    assert.equal(progress.isPaused, true);
    assert.throws(() => progress.sentEntries(1, 1), { name: 'InvariantError' });
  });
});

describe('progress: the commit index sent to the follower', () => {
  it('canBumpCommit: only if the sent commit index is below both the commit index and the last sent entry', () => {
    const progress = progressOf(0, 1);
    progress.maybeUpdate(0);
    progress.sentEntries(5, 50);
    progress.sentCommit(3);
    assert.deepEqual([progress.canBumpCommit(3), progress.canBumpCommit(4)], [false, true]);
    progress.sentCommit(9);
    assert.equal(progress.canBumpCommit(10), false);
  });

  it('the commit index is resent if the appends that carried it were lost', () => {
    const progress = progressOf(0, 1);
    progress.maybeUpdate(2);
    progress.sentEntries(5, 50);
    progress.sentCommit(7);
    progress.reportUnreachable();
    progress.maybeUpdate(7);
    assert.equal(progress.canBumpCommit(7), true);
  });

  it('a probe is in flight -> a heartbeat response allows one more, without entries', () => {
    const progress = make.probe();
    progress.resume();
    assert.deepEqual([progress.isPaused, progress.canSendEntries], [false, false]);
    progress.sentEntries(0, 0);
    assert.equal(progress.isPaused, true);
    progress.maybeUpdate(9);
    assert.deepEqual([progress.next, progress.canSendEntries], [10, true]);
  });
});
