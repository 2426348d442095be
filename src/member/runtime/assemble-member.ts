/**
 * Creates the parts of a member, and passes each its dependencies. A dependency that is passed
 * directly is already constructed. One that is created further down is reached through a callback,
 * which no constructor may call. The callbacks break these dependency cycles:
 *
 * - `raft` reads old entries through `walCatchUp`, which consults `state`, `health` and
 *   `divergence` before it sends any.
 * - `node` drives `writes`, `state`, `health` and `leases`, and they wake `node`.
 * - `transport` delivers to `node`, `state` and `leadership`, and the parts send through it.
 * - `health` observes `writes` and `state`. While it reports a fault, `writes` proposes nothing (if
 *   cut off), and `state` sends no snapshot (if diverged).
 * - `state` checks `quota` and completes `writes` when it applies an entry. `quota` in turn reads
 *   the size of `state`, and proposes its alarm through `writes`.
 */

import type { MemberId, Term } from '../../base/ids.ts';
import type { PeerTransport } from '../../base/ports/peer-transport.ts';
import type { Scheduler } from '../../base/ports/scheduler.ts';
import type { Message } from '../../pb/index.ts';
import { RAFT_DEFAULTS, type Raft } from '../../raft/index.ts';
import type { StoredLogSource } from '../../wal/index.ts';
import { electionTimeoutMs, requestTimeoutMs } from '../config/config.ts';
import { askLogTail, LogTail } from './catch-up/log-tail.ts';
import { type Headroom, headroomOf } from './catch-up/replay-budget.ts';
import { WalCatchUp } from './catch-up/wal-catch-up.ts';
import type { Continuations } from './continuations.ts';
import { askPeersOver } from './corruption/peer-hashes.ts';
import { DivergenceCheck } from './divergence/divergence-check.ts';
import type { StartFinding } from './divergence/verdict.ts';
import type { HealthConditions } from './health/conditions.ts';
import { Health } from './health/health.ts';
import { Redirection } from './health/redirection.ts';
import { Leadership } from './leadership/leadership.ts';
import { Leases } from './leases/leases.ts';
import type { MemberEvents } from './member-events.ts';
import type { MemberOptions, MemberPorts } from './member-options.ts';
import { MemberNode } from './node/member-node.ts';
import { memberRaft } from './node/member-raft.ts';
import type { WaitingRead } from './node/reads.ts';
import { RequestIds } from './node/request-ids.ts';
import { LearnerSilence } from './peers/learner-silence.ts';
import { MemberPeers, peerCallbacks } from './peers/member-peers.ts';
import { Reconfiguration } from './peers/reconfiguration.ts';
import { Removal } from './peers/removal.ts';
import { markRequested } from './peers/transfer-mark.ts';
import { type ApplyEventsPorts, applyEvents } from './state/apply-events.ts';
import { Quota } from './state/quota.ts';
import type { StateData } from './state/state-data.ts';
import { StateMachineHolder } from './state/state-machine-holder.ts';
import type { RestoredParts } from './state/state-restorer.ts';
import { Writes } from './writes/writes.ts';

/** `README.md` says what each part is for. */
export interface MemberParts {
  readonly ids: RequestIds;
  readonly writes: Writes;
  readonly quota: Quota;
  readonly state: StateMachineHolder;
  readonly removal: Removal;
  readonly node: MemberNode;
  readonly health: Health;
  readonly silence: LearnerSilence;
  readonly transport: PeerTransport<Message>;
  readonly walCatchUp: WalCatchUp;
  readonly logTail: LogTail;
  readonly peers: MemberPeers;
  readonly leases: Leases;
  readonly redirection: Redirection;
  readonly reconfiguration: Reconfiguration;
  readonly leadership: Leadership;
  readonly divergence: DivergenceCheck;
}

/**
 * What `Member` provides to its parts. Unlike their counterparts in `MemberPorts`, this `fatal`
 * halts the member, and so does an exception in a task of this `scheduler`.
 */
export interface MemberHooks extends Pick<MemberPorts, 'scheduler' | 'fatal'> {
  /** For the parts that change no replicated state: an exception in its tasks is contained. */
  readonly taskScheduler: Scheduler;
  readonly continuations: Continuations;
  readonly events: MemberEvents;
  readonly conditions: HealthConditions;
  /** Halts the member, which has been removed from its cluster. */
  readonly end: (error: unknown) => void;
  readonly onVersionSet: (previous: string | undefined) => void;
  readonly hiddenFrom: ApplyEventsPorts['hiddenFrom'];
  readonly onCorruption: (error: unknown) => void;
}

export interface InspectedParts extends RestoredParts {
  readonly startFinding: StartFinding | undefined;
}

export function assembleMember(
  configured: MemberOptions,
  restored: InspectedParts,
  ports: Omit<MemberPorts, keyof MemberHooks>,
  hooks: MemberHooks,
): MemberParts {
  const options = {
    ...configured,
    requestTimeoutMs: requestTimeoutMs(configured),
    electionTimeoutMs: electionTimeoutMs(configured),
    queuedBytesMax: configured.memory.shares.requestQueue,
  };
  const { meters, storage } = restored;
  const { clock, random, logger, log, callPeer, provenance } = ports;
  const { scheduler, taskScheduler, continuations, fatal } = hooks;
  const { events, conditions, onVersionSet, hiddenFrom } = hooks;

  const wake = (): void => node.wake();
  const whenApplied = (read: WaitingRead): void => node.whenApplied(read);
  const activeSince = (id: MemberId): number | undefined => transport.activeSince(id);
  const supportsFailover = (id: MemberId): boolean => transport.supportsFailover(id);
  const mayOverlap = (): boolean => options.fastLeaderConfirmation && transport.isFullyStreamed;
  const isLeaderRemoved = (): boolean => state.cluster.isRemoved(raft.leader);
  const marksTransfer = (): boolean =>
    leadership.priority.isInUse && leadership.isTransferring('operator', raft.transferee);
  const data = (): StateData => state.machine.state;

  const source: StoredLogSource = {
    files: ports.walFiles,
    directory: storage.position.directory,
    blockBytes: RAFT_DEFAULTS.appendBytesMax,
    startCommit: storage.hardState.commit,
  };
  const walCatchUp: WalCatchUp = new WalCatchUp({
    source,
    activeSince,
    clock,
    logger,
    fatal,
    electionTimeoutMs: options.electionTimeoutMs,
    raft: () => raft,
    floors: () => state.machine,
    snapshotBytes: () => state.size.inUseBytes,
    askLogTail: (id) => askLogTail(callPeer, state.cluster.member(id)),
    trust: () => divergence.keeper.trust,
    isNeeded: (id) => health.spareVoters < 0 && state.cluster.member(id)?.isLearner === false,
    onLoaded: () => node.resumeAppends(),
  });
  events.roleChanged.on(() => walCatchUp.reset());

  const raft: Raft = memberRaft(options, storage, { compacted: walCatchUp, logger, random });
  const ids = new RequestIds(storage.member, clock.wallMs());
  // Must be registered before the listener of `peers`, which disconnects a removed leader:
  // `leaderRemoved` needs the transport to still know that peer.
  events.reconfigured.on(() => (isLeaderRemoved() ? node.leaderRemoved() : undefined));

  const writes: Writes = new Writes(options, {
    raft,
    ids,
    wake,
    supportsFailover,
    events,
    meters,
    clock,
    fatal,
    isCutOff: () => health.self.checkResuming() || health.self.isCutOff || isLeaderRemoved(),
    saveCommit: (index, done) => node.wal.commits.require(index, done),
  });
  const quota: Quota = new Quota(options.quotaBackendBytes, {
    writes,
    logger,
    state: () => state,
    bytesAfterCompaction: () => data().store.compactor.bytesAfterCompaction,
  });
  const removal = new Removal(options, {
    scheduler,
    end: hooks.end,
    hasUnapplied: () => raft.appliedIndex < raft.commitIndex,
  });

  const state: StateMachineHolder = new StateMachineHolder(options, restored, {
    raft,
    quota,
    etcdDbFiles: ports.etcdDbFiles,
    clock,
    snapshotStorage: ports.snapshotStorage,
    scheduler,
    logger,
    responses: ports.responses,
    log,
    takeSnapshot: ports.takeSnapshot,
    onCorruption: hooks.onCorruption,
    fatal,
    databaseFile: ports.databaseFile,
    events: applyEvents({
      writes,
      quota,
      removal,
      onVersionSet,
      hiddenFrom,
      events,
      meters,
      clock,
    }),
    resumeApply: wake,
    onApplied: (entry) => events.entryApplied.emit(entry),
    onReplaced: () => events.stateReplaced.emit(),
    beforeReceive: (index) => provenance.beforeSnapshot(index),
    isDiverged: () => health.stateCondition.rejectsClients,
  });

  const node: MemberNode = new MemberNode(options, {
    raft,
    ids,
    log,
    mayOverlap,
    events,
    clock,
    scheduler,
    logger,
    fatal,
    states: state.snapshots.installer,
    entries: () => state.machine,
    coalesce: (apply) => state.hub.coalesce(apply),
    transport: {
      send: (messages) => transport.send(marksTransfer() ? markRequested(messages) : messages),
      supportsFailover,
    },
    proposeQueued: () => writes.proposeQueued(),
    confirmLeadership: () => leases.confirmLeadership(),
    onPersisted: () => health.releaseWaiting(),
    isWalStalled: () => health.disk.stall?.stage === 'WAL',
    onReadIndex: (requestId, index) => health.self.noteReadIndex(requestId, index),
  });

  const health: Health = new Health(options, {
    raft,
    wake,
    activeSince,
    logger,
    events,
    conditions,
    syncs: ports.syncs,
    callPeer,
    readAtPeer: ports.readAtPeer,
    clock,
    state: data,
    positions: () => diskPositions(node, state),
    ping: () => node.ping(),
    hasCalls: () => writes.pending > 0 || node.hasReads,
    isFetching: () => data().store.isFetching,
    isNearLimit: () => node.isNearAheadLimit || state.machine.isNearLimit,
  });

  const silence = new LearnerSilence({
    id: raft.id,
    learnerStallMs: () =>
      health.disk.stall?.stage === 'WAL' && state.cluster.isLearner
        ? health.disk.stall.durationMs
        : 0,
    exchange: state.snapshots.exchange,
    clock,
    scheduler: taskScheduler,
    logger: ports.logger,
  });
  const onLeadershipRequested = (term: Term): void => leadership.priority.noteRequest(term);
  const transport = ports.connect(
    peerCallbacks(
      {
        node,
        state,
        removal,
        disk: health.disk,
        self: health.self,
        silence,
        onLeadershipRequested,
        fatal,
      },
      silence,
    ),
  );
  const peers = new MemberPeers(options, {
    node,
    state,
    transport,
    requests: ports.atLeader,
    events,
    clock,
    scheduler: taskScheduler,
  });

  const leases: Leases = new Leases(options, {
    raft,
    state,
    writes,
    atLeader: peers.atLeader,
    wake,
    whenApplied,
    mayOverlap,
    continuations,
    fatal,
    events,
    meters,
    clock,
    scheduler,
  });
  const reconfiguration = new Reconfiguration(options, {
    node,
    state,
    transport,
    whenApplied: (read) => node.whenApplied(continuations.read(read)),
    clock,
    logger,
    promoteAtLeader: peers.promoteAtLeader,
    promotions: meters.promotions,
    linearizable: (read) => node.linearizable(continuations.read(read)),
    propose: (change, done) => {
      const respond = continuations.done(({ error }: { error: Error | undefined }) => done(error));
      writes.proposeChange(change, (error) => respond({ error }));
    },
    keepsUp: (id) => health.keepsUp(id),
    tie: () =>
      divergence.keeper.trust === 'tied'
        ? {
            leader: raft.leader,
            differing: divergence.keeper.differing,
            canCatchUp: (id) => health.canCatchUp(id),
          }
        : undefined,
  });

  const redirection = new Redirection(options, { health, state: data, events, conditions, logger });
  const divergence: DivergenceCheck = new DivergenceCheck(options, {
    raft,
    state,
    stateCondition: health.stateCondition,
    peerHealth: health.peers,
    askPeers: askPeersOver(ports.remoteHashes, logger),
    startFinding: restored.startFinding,
    callPeer,
    provenance,
    events,
    conditions,
    clock,
    scheduler: taskScheduler,
    logger,
  });
  const leadership: Leadership = new Leadership(options, {
    node,
    state,
    health,
    transport,
    redirection,
    verdict: divergence.keeper,
    events,
    clock,
    scheduler: taskScheduler,
    logger,
  });

  const headroom = (): Headroom =>
    headroomOf(options.memory, {
      indexBytes: data().store.memoryBytes.index,
      quotaFreeBytes: quota.freeBytes,
    });
  const logTail = new LogTail({ source, raft, headroom });

  return {
    walCatchUp,
    ids,
    writes,
    quota,
    removal,
    state,
    node,
    health,
    silence,
    transport,
    peers,
    leases,
    reconfiguration,
    redirection,
    divergence,
    leadership,
    logTail,
  };
}

function diskPositions(node: MemberNode, { machine }: StateMachineHolder) {
  return {
    WAL: node.walPosition,
    apply: machine.applyPosition,
    backend: machine.backendPosition,
    read: machine.state.backend.readPosition,
    backlog: node.appliedIndex < node.lastIndex ? node.appliedIndex : undefined,
  };
}
