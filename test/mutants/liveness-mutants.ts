/** Safeguards that keep a cluster serving, and its leases correct, while a member is sick. */
import type { Edit, Mutant } from './mutant.ts';

const TIMERS = 'src/member/runtime/timers.ts';
const LEASES = 'src/member/runtime/leases/leases.ts';
const CONFIRMATION = 'src/member/runtime/leases/leader-confirmation.ts';
const QUICK_ELECTION = 'src/member/runtime/node/quick-election.ts';
const SUCCESSION = 'src/member/runtime/leadership/succession.ts';

const NO_TRANSFER: Edit = {
  file: SUCCESSION,
  text: '({ stall }) => stall !== undefined',
  replacement: '() => false',
};
const CLOCK_IGNORES_STALL: Edit = {
  file: TIMERS,
  text: '!health.disk.blocksApply',
  replacement: 'true',
};
const ALWAYS_WAITS: Edit = {
  file: LEASES,
  text: 'this.#unapplied.has(id)',
  replacement: 'true',
};
const NO_EXTENSION: Edit = {
  file: LEASES,
  text: 'state.lessor.extend(id, clock.monotonicMs());',
  replacement: '',
};

const MUTANTS: readonly Mutant[] = [
  {
    name: 'hung-leader-revokes',
    ...NO_TRANSFER,
    moreEdits: [CLOCK_IGNORES_STALL, ALWAYS_WAITS, NO_EXTENSION],
    breaks: 'a leader with a hung disk serves no forwarded renewal, and revokes the leases',
  },
  {
    name: 'hung-leader-stays',
    ...NO_TRANSFER,
    breaks: 'under a hung leader, new leases can neither be renewed nor expire, and writes stop',
  },
  {
    name: 'renews-revoked',
    ...ALWAYS_WAITS,
    replacement: '!this.#ports.state.lessor.exists(id)',
    breaks: 'a leader renews a lease whose revocation it has committed, but not applied',
  },
  {
    name: 'renews-unconfirmed',
    file: CONFIRMATION,
    text: 'raft.isConfirmed(UNSENT, raft.provenFollower(proof))',
    replacement: 'true',
    breaks: 'a leader that is cut off renews a lease that its successor has revoked',
  },
  {
    name: 'trusts-last-confirmation',
    file: CONFIRMATION,
    text: 'raft.isConfirmed(UNSENT, raft.provenFollower(proof))',
    replacement: 'raft.isConfirmed(UNSENT, raft.provenFollower(proof)) || this.wasConfirmed',
    moreEdits: [
      {
        file: CONFIRMATION,
        text: 'return this.#confirmedAtTick > previous;',
        replacement: 'return (this.wasConfirmed = this.#confirmedAtTick > previous);',
      },
    ],
    breaks:
      'a leader that was replaced since its last tick renews a lease whose lock has passed on',
  },
  {
    name: 'joins-earlier-round',
    file: CONFIRMATION,
    text: 'this.#nextRound.push({ done, proof });',
    replacement:
      'this.#rounds[0]?.calls.get(0n)?.push(done) ?? this.#nextRound.push({ done, proof });',
    breaks: 'a lease call is confirmed by heartbeats that were sent before it arrived',
  },
  {
    name: 'renewal-waits-for-disk',
    ...ALWAYS_WAITS,
    breaks: 'a renewal waits for the hung disk of the leader',
    // The simulator's clients hardly notice: the lease clock stops, and leadership soon moves.
    test: { file: 'unit/member/runtime/health/stalled-leases', pattern: 'waits neither' },
  },
  {
    name: 'lease-clock-ignores-quorum',
    file: LEASES,
    text: 'this.#confirmation.tick() &&',
    replacement: '(this.#confirmation.tick(), true) &&',
    breaks: 'a leader that receives nothing revokes the leases whose renewals it misses',
  },
  {
    name: 'backend-stall-unnoticed',
    file: 'src/member/runtime/health/disk-health.ts',
    text: 'apply: 1, backend: 2',
    replacement: 'apply: Infinity, backend: Infinity',
    breaks: 'a leader keeps leading if only its backend hangs',
  },
  {
    name: 'transfers-to-slow',
    file: SUCCESSION,
    text: 'waitMsOf(voter, now) <= stall.durationMs / WAIT_RATIO_MIN',
    replacement: 'true',
    breaks: 'leadership goes to a member whose disk is no better',
  },
  {
    name: 'transfers-without-quorum',
    file: SUCCESSION,
    text: '2 * votes <= voters.length + 1',
    replacement: 'false',
    breaks: 'a stalled leader steps down although no successor can be elected',
  },
  {
    name: 'full-wal-queue-silences',
    file: 'src/member/runtime/node/member-node.ts',
    text: 'raft.volatileReady()',
    replacement: 'undefined',
    breaks: 'a leader with a full WAL queue sends no heartbeats',
  },
  {
    name: 'renewal-not-retried',
    file: 'src/member/runtime/peers/leader-requests.ts',
    text: 'this.#ports.requests?.abortLeaseRequests();',
    replacement: '',
    breaks: 'a forwarded renewal keeps waiting for the leader of an earlier term',
  },
  {
    name: 'gone-behind-proxy',
    file: 'src/server/peer/peer-status.ts',
    text: 'this.#openStreams > 0',
    replacement: 'this.#openStreams > 2',
    breaks: 'a proxy restart deposes a leader, although the two streams that it dialled stay open',
  },
  {
    name: 'stays-beside-slow-voter',
    file: SUCCESSION,
    text: 'stall.durationMs / WAIT_RATIO_MIN',
    replacement: 'Math.min(stall.durationMs / WAIT_RATIO_MIN, electionTimeoutMs - 1)',
    breaks: 'a hung leader stays for good if its successor needs the vote of a slow member',
    // The simulator's slow voters sync within an election timeout.
    test: { file: 'unit/member/runtime/leadership/leadership', pattern: 'the longer the stall' },
  },
  {
    name: 'quick-election-stops',
    file: QUICK_ELECTION,
    text: '(isRaised && hasLeader)',
    replacement: 'isRaised',
    breaks:
      'nobody leads for an election timeout if the first campaign fails after raising the term',
  },
  {
    name: 'waits-for-gone-candidate',
    file: QUICK_ELECTION,
    text: ' && !this.#gone.has(vote)',
    replacement: '',
    breaks: 'the voters of a candidate that has exited wait for their election timers',
  },
];

export const LIVENESS_MUTANTS: readonly Mutant[] = MUTANTS.map((mutant) => ({
  ...mutant,
  preset: 'liveness',
}));
