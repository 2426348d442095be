/**
 * Creates the parts of a member in dependency order. A part reaches a later one through `member`,
 * and only in callbacks, which run after construction. Until then, only `member.clock`, `meters`
 * and `conditions` are set.
 */

import { defined } from '../../base/assert.ts';
import type { MemberId } from '../../base/ids.ts';
import type { Logger } from '../../base/ports/logger.ts';
import type { PeerTransport } from '../../base/ports/peer-transport.ts';
import type { Scheduler } from '../../base/ports/scheduler.ts';
import type { Message } from '../../pb/index.ts';
import {
  NO_MEMBER,
  RAFT_DEFAULTS,
  Raft,
  type SnapshotSource,
  type SoftState,
} from '../../raft/index.ts';
import type { ApplyEvents } from '../apply/applier.ts';
import type { Outcome, RequestKind } from '../apply/requests.ts';
import { hexId } from '../cluster/member.ts';
import { ServerError } from '../cluster/server-error.ts';
import { electionTimeoutMs, requestTimeoutMs } from '../config/config.ts';
import { withLastRemovalCommitted } from '../storage/last-voter.ts';
import type { OpenedStorage } from '../storage/open-storage.ts';
import type { Member } from './member.ts';
import { type MemberOptions, type MemberPorts, type RestoredParts } from './member-options.ts';
import { ConfChangeProposals } from './node/conf-change-proposals.ts';
import { LostProposals } from './node/lost-proposals.ts';
import { MemberNode } from './node/member-node.ts';
import { MemberRequests } from './node/member-requests.ts';
import { RequestIds } from './node/request-ids.ts';
import { UnappliedLeases } from './node/unapplied-leases.ts';
import { Waiters } from './node/waiters.ts';
import { Leadership } from './peers/leadership.ts';
import { MemberPeers, peerCallbacks } from './peers/member-peers.ts';
import { Reconfiguration } from './peers/reconfiguration.ts';
import { Removal } from './peers/removal.ts';
import { StallDetector } from './stall/stall-detector.ts';
import { StalledLeader } from './stall/stalled-leader.ts';
import { CurrentState } from './state/current-state.ts';
import { Quota } from './state/quota.ts';
import { LeaseCheckpoints } from './tasks/lease-checkpoints.ts';
import { MemberTasks } from './tasks/member-tasks.ts';
import { Publisher } from './tasks/publisher.ts';

/** The parts that maintain the raft log and the state machine. */
interface LogParts {
  readonly ids: RequestIds;
  readonly waiters: Waiters<Outcome>;
  readonly lost: LostProposals;
  readonly confChanges: ConfChangeProposals;
  readonly quota: Quota;
  readonly state: CurrentState;
  readonly removal: Removal;
  readonly transport: PeerTransport<Message>;
  readonly raft: MemberNode;
  readonly leadership: Leadership;
  readonly unappliedLeases: UnappliedLeases;
}

/** All parts of a member; `README.md` says what each is for. */
export interface MemberParts extends LogParts {
  readonly stalls: StallDetector;
  readonly stalledLeader: StalledLeader;
  readonly peers: MemberPeers;
  readonly requests: MemberRequests;
  readonly reconfiguration: Reconfiguration;
  readonly publisher: Publisher;
  readonly tasks: MemberTasks;
  readonly leaseCheckpoints: LeaseCheckpoints;
}

interface Times {
  readonly requestTimeoutMs: number;
  readonly electionTimeoutMs: number;
}

export function assembleMember(
  member: Member,
  options: MemberOptions,
  restoredParts: RestoredParts,
  ports: MemberPorts,
): MemberParts {
  const { meters } = restoredParts;
  const { clock, scheduler } = ports;
  const times: Times = {
    requestTimeoutMs: requestTimeoutMs(options),
    electionTimeoutMs: electionTimeoutMs(options),
  };
  const parts = logParts(member, options, { ...restoredParts, times }, ports);
  const { raft, transport, state, leadership } = parts;
  const peers = new MemberPeers(
    times,
    {
      raft,
      clock,
      leadership,
      get cluster() {
        return state.machine.state.cluster;
      },
      whenApplied: (read) => member.whenApplied(read),
    },
    { transport, scheduler, requests: ports.atLeader },
  );
  const requests = new MemberRequests(
    { ...options, queuedBytesMax: options.memory.shares.requestQueue },
    { ...parts, clock, meters, timeoutError: (startMs) => peers.timeoutError(startMs) },
  );
  const reconfiguration = new Reconfiguration(
    { isStrict: options.strictReconfigCheck },
    {
      ...ports,
      member,
      raft,
      peers: transport,
      whenApplied: (read) => requests.whenApplied(read),
      linearizable: (read) => requests.linearizable(read),
      propose: (change, done) => requests.configure(change, done),
      promoteAtLeader: peers.promoteAtLeader,
      promotions: meters.promotions,
    },
  );
  const publisher = new Publisher(times, member, ports);
  const tasks = new MemberTasks(options, member, {
    ...ports,
    onSettled: () => publisher.versionSettled(),
    forceSnapshot: () => state.machine.forceSnapshot(),
    onTakenOver: () => void publisher.published.then(() => state.startCopies()),
    checkpointed: () => publisher.published.then(() => state.machine.state.buffer.flush()),
  });
  const { proposals } = requests;
  const leaseCheckpoints = new LeaseCheckpoints({ member, clock, proposals });
  const rest = { peers, requests, reconfiguration, ...stallParts(member, options, parts, ports) };
  return { ...parts, ...rest, publisher, tasks, leaseCheckpoints };
}

function stallParts(
  member: Member,
  options: MemberOptions,
  { raft, state, transport }: LogParts,
  { logger, callPeer }: MemberPorts,
): Pick<MemberParts, 'stalls' | 'stalledLeader'> {
  const positions = () => ({
    WAL: raft.walPosition,
    apply: state.machine.applyPosition,
    backend: state.machine.backendPosition,
  });
  return {
    stalls: new StallDetector(options, { positions, conditions: member.conditions, logger }),
    stalledLeader: new StalledLeader(options, { member, peers: transport, callPeer, logger }),
  };
}

function logParts(
  member: Member,
  options: MemberOptions,
  { times, ...restoredParts }: RestoredParts & { readonly times: Times },
  ports: MemberPorts,
): LogParts {
  const { clock, scheduler } = ports;
  const { storage } = restoredParts;
  const wake = (): void => member.raft.wake();
  const quota = new Quota(options.quotaBackendBytes, member, ports.logger);
  const engine = memberRaft(options, storage, ports);
  const ids = new RequestIds(storage.member, clock.wallMs());
  const confChanges = new ConfChangeProposals(times, { ids, clock, wake });
  const waiters = new Waiters<Outcome>(times.requestTimeoutMs);
  const lost = new LostProposals(waiters);
  const proposing = { ids, confChanges, waiters, lost };
  const state = new CurrentState(options, restoredParts, {
    ...ports,
    raft: engine,
    quota,
    events: applyEvents(member, proposing, options, scheduler),
    resumeApply: wake,
    onCorruption: (error) => member.reportCorruption(error),
    onApplied: (entry) => {
      for (const observer of member.observers) observer.entry?.(entry);
    },
    isDiverged: () => member.conditions.state !== undefined,
    onReplaced: () => member.stateReplaced(),
  });
  const removal = new Removal(times, { scheduler, end: (error) => member.end(error) });
  const { exchange, installer } = state.snapshots;
  const transport = ports.connect(peerCallbacks(member, exchange));
  const raft = new MemberNode(
    { ...times, heartbeatIntervalMs: options.heartbeatIntervalMs },
    {
      ...ports,
      raft: engine,
      entries: () => state.machine,
      coalesce: (apply) => state.hub.coalesce(apply),
      states: installer,
      transport,
      ...proposing,
      onSoftState: (soft, previous) => {
        roleChanged(member, soft, ports.logger);
        if (soft.leader !== previous) ports.logger.info(leaderChangeMessage(member.raft, previous));
      },
    },
  );
  const leadership = new Leadership(times, { raft: engine, clock, scheduler });
  const unappliedLeases = new UnappliedLeases(engine);
  return { ...proposing, quota, state, removal, transport, raft, leadership, unappliedLeases };
}

/** Restores raft from the WAL, with the backend's consistent index as its applied index. */
function memberRaft(
  { electionTicks, preVote, replication, memory }: MemberOptions,
  storage: OpenedStorage,
  { random, logger }: Pick<MemberPorts, 'random' | 'logger'>,
): Raft {
  // Describes the applied state. The snapshot that is sent a moment later may be newer.
  const source: SnapshotSource = {
    newest: () => {
      const { appliedIndex: index, confState } = raft;
      const term = defined(raft.termOf(index), 'the log goes back to what is applied');
      return index === 0 ? undefined : { index, term, confState };
    },
  };
  const applied = storage.meta.consistentIndex;
  const raft = new Raft(
    {
      ...RAFT_DEFAULTS,
      defersCommit: true,
      unappliedBytesMax: memory.shares.requestQueue,
      ...replication,
      id: storage.member,
      electionTicks,
      preVote,
    },
    { ...storage, applied, hardState: withLastRemovalCommitted(storage, applied) },
    { random, logger, snapshots: source },
  );
  return raft;
}

/**
 * Requests whose commit index may reach the followers a millisecond late. Any other request, such
 * as a login or a permission change, is broadcast at once: the client may rely on it at another
 * member right away.
 */
const DEFERS_COMMIT_BROADCAST: ReadonlySet<RequestKind> = new Set<RequestKind>([
  'put',
  'txn',
  'deleteRange',
  'leaseGrant',
  'leaseRevoke',
  'leaseCheckpoint',
]);

/** The side effects of applied entries outside the state machine, such as client responses. */
function applyEvents(
  member: Member,
  { confChanges, lost }: Pick<LogParts, 'confChanges' | 'lost'>,
  { electionTicks, heartbeatIntervalMs }: MemberOptions,
  scheduler: Scheduler,
): ApplyEvents {
  const { clock, meters } = member;
  const continuePromotion = (): void => {
    if (member.lessor.continuePromotion()) scheduler.defer(continuePromotion);
  };
  return {
    isAwaited: (request) => member.requests.isAwaited(request),
    applied: (request, outcome, sinceMs) => {
      meters.applies.ended(request, outcome, { sinceMs, nowMs: clock.monotonicMs() });
      for (const observer of member.observers) observer.applied?.(request);
      if (DEFERS_COMMIT_BROADCAST.has(request.kind)) return;
      member.shared.changed();
      member.raft.broadcastCommit();
    },
    settled: (request, outcome) => member.requests.settled(request, outcome),
    quotaExceeded: (request) => {
      lost.applied(request.id);
      member.quota.raiseAlarmAfterApply(() => {
        const error = new ServerError('SERVER_NO_SPACE', 'database space exceeded');
        member.requests.settled(request, { error });
      });
    },
    termStarted: (term) => {
      member.shared.changed();
      lost.termStarted(term);
      member.raft.retryReadIndex();
      if (!member.raft.isLeader || term !== member.raft.term) return;
      // All entries of earlier terms are applied, so this leader may now expire leases.
      member.lessor.promote(clock.monotonicMs(), electionTicks * heartbeatIntervalMs);
      continuePromotion();
      member.tasks.versions.run();
    },
    reconfigured: (id, error) => {
      member.shared.changed();
      member.peers.changed();
      member.raft.broadcastCommit();
      confChanges.settle(id, error);
    },
    versionSet: (previous) => member.tasks.versions.versionSet(previous),
    removed: () => member.removal.applied(),
  };
}

/** The message that etcd's raft logs when the leader changes. */
function leaderChangeMessage({ id, leader, term }: MemberNode, previous: MemberId): string {
  const [self, next, last] = [id, leader, previous].map(hexId);
  const change =
    (leader === NO_MEMBER && `lost leader ${last}`) ||
    (previous === NO_MEMBER && `elected leader ${next}`) ||
    `changed leader from ${last} to ${next}`;
  return `raft.node: ${self} ${change} at term ${term}`;
}

function roleChanged(member: Member, { role, leader }: SoftState, logger: Logger): void {
  if (role !== 'leader') member.lessor.demote();
  member.shared.changed();
  member.peers.leaderIs(leader);
  logger.info('raft role changed', {
    'local-member-id': hexId(member.raft.id),
    role,
    leader: hexId(leader),
    term: member.raft.term,
  });
}
