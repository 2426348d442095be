/** Safeguards that keep a cluster serving, and its leases correct, while a member is sick. */
import type { Edit, Mutant } from './mutant.ts';

const TIMERS = 'src/server/member/timers.ts';
const LEASES = 'src/server/member/leases/leases.ts';
const STALLED_LEADER = 'src/server/member/stall/stalled-leader.ts';

const NO_TRANSFER: Edit = {
  file: TIMERS,
  text: 'stalledLeader.tick(stalls.stall);',
  replacement: '',
};
const CLOCK_IGNORES_STALL: Edit = {
  file: TIMERS,
  text: '!stalls.blocksApply',
  replacement: 'true',
};
const ALWAYS_WAITS: Edit = {
  file: LEASES,
  text: 'this.#unapplied.has(id)',
  replacement: 'true',
};
const NO_EXTENSION: Edit = {
  file: LEASES,
  text: 'member.lessor.extend(id, clock.monotonicMs());',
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
    replacement: '!this.#ports.member.lessor.exists(id)',
    breaks: 'a leader renews a lease whose revocation it has committed, but not applied',
  },
  {
    name: 'renews-unconfirmed',
    file: 'src/server/member/leases/leader-confirmation.ts',
    text: 'this.#ports.raft.isSoleVoter',
    replacement: 'true',
    breaks: 'a leader that is cut off renews a lease that its successor has revoked',
  },
  {
    name: 'renewal-waits-for-disk',
    ...ALWAYS_WAITS,
    moreEdits: [NO_EXTENSION],
    breaks: 'a lease expires while its renewal waits for the slow disk of the leader',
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
    file: 'src/server/member/stall/stall-detector.ts',
    text: 'apply: 1, backend: 2',
    replacement: 'apply: Infinity, backend: Infinity',
    breaks: 'a leader keeps leading if only its backend hangs',
  },
  {
    name: 'transfers-to-slow',
    file: STALLED_LEADER,
    text: 'waitMs(id) <= waitMsMax',
    replacement: 'true',
    breaks: 'leadership goes to a member whose disk is no better',
  },
  {
    name: 'transfers-without-quorum',
    file: 'src/server/member/peers/successor.ts',
    text: '2 * votes <= voters',
    replacement: 'false',
    breaks: 'a stalled leader steps down although no successor can be elected',
  },
  {
    name: 'full-wal-queue-silences',
    file: 'src/server/member/node/member-node.ts',
    text: 'raft.volatileReady()',
    replacement: 'false',
    breaks: 'a leader with a full WAL queue sends no heartbeats',
  },
  {
    name: 'renewal-not-retried',
    file: 'src/server/member/peers/leader-requests.ts',
    text: 'this.#ports.requests?.abortLeaseRequests();',
    replacement: '',
    breaks: 'a forwarded renewal keeps waiting for the leader of an earlier term',
  },
];

export const LIVENESS_MUTANTS: readonly Mutant[] = MUTANTS.map((mutant) => ({
  ...mutant,
  isAboutLiveness: true,
}));
