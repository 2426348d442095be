import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { LeaderTransfers } from '../../../../../src/server/member/peers/leader-transfer.ts';

function setUp() {
  const targets: bigint[] = [];
  const outcomes: string[] = [];
  const time = { nowMs: 0 };
  const transfers = new LeaderTransfers(
    { requestTimeoutMs: 7000 },
    {
      raft: { leader: 1n, transferLeadership: (to) => targets.push(to) },
      clock: { monotonicMs: () => time.nowMs, wallMs: () => 0 },
    },
  );
  const begin = (to: bigint): void =>
    transfers.begin(to, (error) => outcomes.push(`${to} ${error?.code ?? 'leads'}`));
  return { targets, outcomes, time, transfers, begin };
}

describe('leader transfers', () => {
  it('a transfer completes when its target becomes leader, not when another member does', () => {
    const { targets, outcomes, transfers, begin } = setUp();
    begin(2n);
    transfers.leaderIs(0n);
    transfers.leaderIs(3n);
    assert.deepEqual([targets, outcomes], [[2n], []]);
    transfers.leaderIs(2n);
    transfers.leaderIs(2n);
    assert.deepEqual(outcomes, ['2 leads']);
  });

  it('a transfer to the current leader -> completes at once, without calling raft', () => {
    const { targets, outcomes, begin } = setUp();
    begin(1n);
    assert.deepEqual([targets, outcomes], [[], ['1 leads']]);
  });

  it('the target does not become leader -> SERVER_TRANSFER_TIMEOUT; a shutdown -> SERVER_STOPPED', () => {
    const { outcomes, time, transfers, begin } = setUp();
    begin(2n);
    time.nowMs = 6999;
    begin(3n);
    transfers.expire();
    assert.deepEqual(outcomes, []);
    time.nowMs = 7000;
    transfers.expire();
    transfers.stop();
    assert.deepEqual(outcomes, ['2 SERVER_TRANSFER_TIMEOUT', '3 SERVER_STOPPED']);
  });
});
