/** Safeguards that keep a cluster serving, and its leases correct, while a member is sick. */
import type { Edit, Mutant } from './mutant.ts';

const TIMERS = 'src/server/member/timers.ts';
const LEASE_API = 'src/server/api/lease.ts';
const PEER_SERVICES = 'src/server/peer/serve/peer-services.ts';
const STALLED_LEADER = 'src/server/member/stall/stalled-leader.ts';

const NO_TRANSFER: Edit = {
  file: TIMERS,
  text: 'stalledLeader.tick(stalls.stall);',
  replacement: '',
};
const CLOCK_IGNORES_STALL: Edit = {
  file: TIMERS,
  text: ' && !stalls.blocksApply',
  replacement: '',
};
const FORWARDED_WAITS: Edit = {
  file: PEER_SERVICES,
  text: 'member.unappliedLeases.has(id)',
  replacement: 'true',
};
const NO_EXTENSION: Edit = {
  file: PEER_SERVICES,
  text: 'member.lessor.extend(id, clock.monotonicMs());',
  replacement: '',
};

const MUTANTS: readonly Mutant[] = [
  {
    name: 'hung-leader-revokes',
    ...NO_TRANSFER,
    moreEdits: [CLOCK_IGNORES_STALL, FORWARDED_WAITS, NO_EXTENSION],
    breaks: 'a leader with a hung disk serves no forwarded renewal, and revokes the leases',
  },
  {
    name: 'hung-leader-stays',
    ...NO_TRANSFER,
    breaks: 'under a hung leader, new leases can neither be renewed nor expire, and writes stop',
  },
  {
    name: 'renews-revoked',
    file: LEASE_API,
    text: '!this.#member.unappliedLeases.has(ID)',
    replacement: 'this.#member.lessor.exists(ID)',
    breaks: 'a leader renews a lease whose revocation it has committed, but not applied',
  },
  {
    name: 'renews-revoked-forwarded',
    ...FORWARDED_WAITS,
    replacement: '!member.lessor.exists(id)',
    breaks: 'a forwarded renewal overtakes a committed revocation',
  },
  {
    name: 'renews-unconfirmed',
    file: 'src/server/member/peers/leadership.ts',
    text: 'clock.monotonicMs() < this.#confirmedUntilMs',
    replacement: 'true',
    breaks: 'a leader that is cut off renews a lease that its successor has revoked',
  },
  {
    name: 'renewal-waits-for-disk',
    ...FORWARDED_WAITS,
    moreEdits: [NO_EXTENSION],
    breaks: 'a lease expires while its renewal waits for the slow disk of the leader',
  },
  {
    name: 'lease-clock-ignores-quorum',
    file: TIMERS,
    text: 'leadership.tick() &&',
    replacement: '(leadership.tick(), true) &&',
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
