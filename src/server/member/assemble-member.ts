/**
 * Creates the parts of a member in dependency order, and connects them. A part gets only finished
 * parts; it reaches a later one through {@link MemberEvents} or a callback.
 */
import type { PeerTransport } from '../../base/ports/peer-transport.ts';
import type { Message } from '../../pb/index.ts';
import { RAFT_DEFAULTS, type Raft } from '../../raft/index.ts';
import type { StoredLogSource } from '../../wal/index.ts';
import { electionTimeoutMs, requestTimeoutMs } from '../config/config.ts';
import { askLogTail, LogTail } from './catch-up/log-tail.ts';
import { type Headroom, headroomOf } from './catch-up/replay-budget.ts';
import { WalCatchUp } from './catch-up/wal-catch-up.ts';
import { askPeersOver } from './corruption/peer-hashes.ts';
import { DivergenceCheck } from './divergence/divergence-check.ts';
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
import { MemberPeers, peerCallbacks } from './peers/member-peers.ts';
import { Reconfiguration } from './peers/reconfiguration.ts';
import { Removal } from './peers/removal.ts';
import { markRequested } from './peers/transfer-mark.ts';
import { applyEvents } from './state/apply-events.ts';
import { CurrentState } from './state/current-state.ts';
import { Quota } from './state/quota.ts';
import type { RestoredParts } from './state/state-restorer.ts';
import { Writes } from './writes/writes.ts';

/** The parts that maintain the raft log and the state machine. */
interface LogParts {
  readonly ids: RequestIds;
  readonly writes: Writes;
  readonly quota: Quota;
  readonly state: CurrentState;
  readonly removal: Removal;
  readonly raft: MemberNode;
  readonly health: Health;
  readonly transport: PeerTransport<Message>;
}

/** `README.md` says what each part is for. */
export interface MemberParts extends LogParts {
  readonly walCatchUp: WalCatchUp;
  readonly logTail: LogTail;
  readonly peers: MemberPeers;
  readonly leases: Leases;
  readonly redirection: Redirection;
  readonly reconfiguration: Reconfiguration;
  readonly leadership: Leadership;
  readonly divergence: DivergenceCheck;
}

export interface AssemblyPorts extends MemberPorts {
  readonly events: MemberEvents;
  readonly conditions: HealthConditions;
  /** Halts the member, which has been removed from its cluster. */
  readonly end: (error: unknown) => void;
  readonly onCorruption: (error: unknown) => void;
}

type Options = MemberOptions & Readonly<Record<'requestTimeoutMs' | 'electionTimeoutMs', number>>;

export function assembleMember(
  configured: MemberOptions,
  restored: RestoredParts,
  ports: AssemblyPorts,
): MemberParts {
  const options: Options = {
    ...configured,
    requestTimeoutMs: requestTimeoutMs(configured),
    electionTimeoutMs: electionTimeoutMs(configured),
  };
  const { meters, storage } = restored;
  const source = walSource(storage, ports);
  const compacted: WalCatchUp = new WalCatchUp({
    ...ports,
    source,
    raft: () => engine,
    floors: () => state.machine,
    snapshotBytes: () => state.size.inUseBytes,
    activeSince: (id) => transport.activeSince(id),
    askLogTail: (id) => askLogTail(ports.callPeer, state.cluster.member(id)),
    electionTimeoutMs: options.electionTimeoutMs,
    trust: () => divergence.trust,
    isNeeded: (id) => health.spareVoters < 0 && state.cluster.member(id)?.isLearner === false,
    onLoaded: () => raft.resumeAppends(),
  });
  ports.events.roleChanged.on(() => compacted.reset());
  const engine: Raft = memberRaft(options, storage, { ...ports, compacted });
  const mayOverlap = (): boolean => options.fastLeaderConfirmation && transport.isFullyStreamed;
  const marksTransfer = (): boolean =>
    leadership.priority.isInUse && leadership.isTransferring('operator', engine.transferee);
  const parts = logParts(options, { ...restored, engine }, { ...ports, mayOverlap, marksTransfer });
  const { raft, state, transport, writes, health } = parts;
  const whenApplied = (read: WaitingRead): void => raft.whenApplied(read);
  const common = {
    ...ports,
    ...parts,
    member: state,
    peers: transport,
    whenApplied,
    mayOverlap,
  };
  const peers = new MemberPeers(options, { ...common, requests: ports.atLeader });
  const { atLeader, promoteAtLeader } = peers;
  const leases = new Leases(options, { ...common, raft: engine, writes, atLeader, meters });
  const reconfiguration = new Reconfiguration(options, {
    ...common,
    linearizable: (read) => raft.linearizable(read),
    propose: (change, done) => writes.proposeChange(change, done),
    promoteAtLeader,
    keepsUp: (id) => health.keepsUp(id),
    promotions: meters.promotions,
  });
  const redirection = new Redirection(options, { ...common, state: () => state.machine.state });
  const askPeers = askPeersOver(ports.remoteHashes, ports.logger);
  const checked = { raft: engine, doubts: health.doubts, peerHealth: health.peers, askPeers };
  const divergence: DivergenceCheck = new DivergenceCheck(options, { ...common, ...checked });
  const leadership: Leadership = new Leadership(options, { ...common, redirection, divergence });
  return {
    ...parts,
    divergence,
    walCatchUp: compacted,
    logTail: new LogTail({ source, raft: engine, headroom: () => headroom(options, parts) }),
    peers,
    leases,
    redirection,
    reconfiguration,
    leadership,
  };
}

function walSource(storage: RestoredParts['storage'], ports: MemberPorts): StoredLogSource {
  return {
    files: ports.walFiles,
    directory: storage.position.directory,
    blockBytes: RAFT_DEFAULTS.appendBytesMax,
    startCommit: storage.hardState.commit,
  };
}

function headroom({ memory }: Options, { state, quota }: LogParts): Headroom {
  const indexBytes = state.machine.state.store.memoryBytes.index;
  return headroomOf(memory, { indexBytes, quotaFreeBytes: quota.freeBytes });
}

function logParts(
  options: Options,
  { engine, ...restored }: RestoredParts & { readonly engine: Raft },
  ports: AssemblyPorts & Readonly<Record<'mayOverlap' | 'marksTransfer', () => boolean>>,
): LogParts {
  const { clock, events } = ports;
  const { meters, storage } = restored;
  const ids = new RequestIds(storage.member, clock.wallMs());
  const wake = (): void => events.work.emit();
  // The transport is connected last, since it calls into the other parts.
  const sender: Pick<PeerTransport<Message>, 'send' | 'supportsFailover'> = {
    send: (messages) => transport.send(ports.marksTransfer() ? markRequested(messages) : messages),
    supportsFailover: (id) => transport.supportsFailover(id),
  };
  const isLeaderRemoved = (): boolean => state.cluster.isRemoved(engine.leader);
  events.reconfigured.on(() => (isLeaderRemoved() ? raft.leaderRemoved() : undefined));
  const isCutOff = (): boolean => health.self.isCutOff || isLeaderRemoved();
  const writes = new Writes(
    { ...options, queuedBytesMax: options.memory.shares.requestQueue },
    { ...ports, ...sender, raft: engine, ids, meters, isCutOff },
  );
  const quota: Quota = new Quota(options.quotaBackendBytes, {
    ...ports,
    writes,
    state: () => state,
    isLeader: () => engine.role === 'leader',
    isCompacting: () => state.machine.state.store.tasks.some(({ kind }) => kind === 'compaction'),
  });
  const hasUnapplied = (): boolean => engine.appliedIndex < engine.commitIndex;
  const removal = new Removal(options, { ...ports, hasUnapplied });
  const state = new CurrentState(options, restored, {
    ...ports,
    raft: engine,
    quota,
    events: applyEvents({ ...ports, writes, quota, removal, meters }),
    resumeApply: wake,
    onApplied: (entry) => events.entryApplied.emit(entry),
    onReplaced: () => events.stateReplaced.emit(),
    beforeReceive: (index) => ports.provenance.beforeSnapshot(index),
    isDiverged: () => health.doubts.isInDoubt,
  });
  const raft = new MemberNode(options, {
    ...ports,
    raft: engine,
    entries: () => state.machine,
    coalesce: (apply) => state.hub.coalesce(apply),
    states: state.snapshots.installer,
    transport: sender,
    ids,
  });
  const health: Health = new Health(options, {
    ...ports,
    raft: engine,
    state: () => state.machine.state,
    activeSince: (id) => transport.activeSince(id),
    positions: () => diskPositions(raft, state),
    ping: () => raft.ping(),
    hasCalls: () => writes.pending > 0 || raft.hasReads,
    isFetching: () => state.machine.state.store.isFetching,
    isNearLimit: () => raft.isNearAheadLimit || state.machine.isNearLimit,
  });
  const transport = ports.connect(
    peerCallbacks(
      { ...ports, raft, member: state, removal, disk: health.disk },
      state.snapshots.exchange,
    ),
  );
  return { ids, writes, quota, state, removal, raft, health, transport };
}

function diskPositions(raft: MemberNode, { machine }: CurrentState) {
  return {
    WAL: raft.walPosition,
    apply: machine.applyPosition,
    backend: machine.backendPosition,
    read: machine.state.backend.readPosition,
    backlog: raft.appliedIndex < raft.lastIndex ? raft.appliedIndex : undefined,
  };
}
