import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { ClusterMember } from '../../../../../src/member/cluster/member.ts';
import {
  type TimeoutView,
  timeoutError,
} from '../../../../../src/member/runtime/node/timeout-error.ts';

const members = [1n, 2n, 3n].map((id) => ({ id }) as ClusterMember);

/**
 * The view of member 1 of three; member 2 has led since time 0. `active` maps each connected peer
 * to the time at which it connected.
 */
function view(active: Record<string, number>, more: Partial<TimeoutView> = {}): TimeoutView {
  return {
    leader: 2n,
    leaderSinceMs: 0,
    electionTimeoutMs: 1000,
    cluster: { members, localId: 1n },
    peers: { activeSince: (id) => active[String(id)], activePeers: 0 },
    ...more,
  };
}

describe('the error of a request that timed out', () => {
  it('a leader was elected shortly after the request began -> SERVER_TIMEOUT_LEADER_FAILED', () => {
    const all = { 2: 0, 3: 0 };
    const codes = [7999, 8001, 9999, 10_000].map(
      (startMs) => timeoutError(startMs, view(all, { leaderSinceMs: 10_000 })).code,
    );
    const failed = 'SERVER_TIMEOUT_LEADER_FAILED';
    assert.deepEqual(codes, ['SERVER_TIMEOUT', failed, failed, 'SERVER_TIMEOUT']);
  });

  it('the connection to the leader was interrupted -> SERVER_TIMEOUT_CONNECTION_LOST', () => {
    assert.equal(timeoutError(5000, view({ 2: 4999 })).code, 'SERVER_TIMEOUT');
    const lost = 'SERVER_TIMEOUT_CONNECTION_LOST';
    assert.equal(timeoutError(5000, view({ 2: 5001, 3: 1 })).code, lost);
    assert.equal(timeoutError(5000, view({ 3: 1 })).code, lost);
  });

  it('a leader without a connected quorum -> connection lost; no leader -> a plain timeout', () => {
    const leads = { leader: 1n };
    assert.equal(timeoutError(5000, view({ 3: 1 }, leads)).code, 'SERVER_TIMEOUT');
    assert.equal(timeoutError(5000, view({}, leads)).code, 'SERVER_TIMEOUT_CONNECTION_LOST');
    assert.equal(timeoutError(5000, view({}, { leader: 0n })).code, 'SERVER_TIMEOUT');
  });
});
