/** One running member: its start, its stop, and its interface to the rest of the server. */

import type { AuthStore } from '../../auth/index.ts';
import { assert } from '../../base/assert.ts';
import { BoundedLog } from '../../base/bounded-log.ts';
import { isBug } from '../../base/error-text.ts';
import { guarded, guardedCallback, guardedScheduler } from '../../base/guarded.ts';
import type { LeaseId, MemberId } from '../../base/ids.ts';
import { type GarbageScope, isBackendFailure } from '../../base/ports/backend.ts';
import type { Clock } from '../../base/ports/clock.ts';
import { type ErrorScope, type LogFields } from '../../base/ports/logger.ts';
import type { SnapshotExchange } from '../../base/ports/peer-transport.ts';
import type { Timer } from '../../base/ports/scheduler.ts';
import type { Lessor } from '../../lease/index.ts';
import type { Store, WatchHub } from '../../mvcc/index.ts';
import type { Message } from '../../pb/index.ts';
import type { Row } from '../../v2/index.ts';
import type { Outcome, RequestKind, RequestOf } from '../apply/requests.ts';
import type { Alarms } from '../cluster/alarms.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { serverStopped } from '../cluster/server-error.ts';
import { requestTimeoutMs } from '../config/config.ts';
import type { MemoryPlan } from '../config/memory-plan.ts';
import { closeStorage, type OpenedStorage } from '../data-dir/open-storage.ts';
import { removePendingV2Rows } from '../data-dir/pending-v2-import.ts';
import { MemberMeters } from '../meters/member-meters.ts';
import type { StateSnapshot } from '../state-transfer/state-snapshot.ts';
import { assembleMember, type InspectedParts, type MemberParts } from './assemble-member.ts';
import { Continuations } from './continuations.ts';
import type { DivergenceCheck } from './divergence/divergence-check.ts';
import type { VerdictKeeper } from './divergence/verdict-keeper.ts';
import { EtcdComparison } from './etcd-comparison/etcd-comparison.ts';
import { EtcdPeers } from './etcd-peers/etcd-peers.ts';
import type { HealthConditions } from './health/conditions.ts';
import type { Health } from './health/health.ts';
import type { Redirection } from './health/redirection.ts';
import type { LeaderPriority } from './leadership/leader-priority.ts';
import type { Leadership, TransferDone } from './leadership/leadership.ts';
import type { Leases } from './leases/leases.ts';
import { MemberEvents } from './member-events.ts';
import type { MemberOptions, MemberPorts } from './member-options.ts';
import type { MemberView } from './member-view.ts';
import type { MemberNode } from './node/member-node.ts';
import type { WaitingRead } from './node/reads.ts';
import { warningOfSlowEntries } from './node/slow-applies.ts';
import type { MemberPeers } from './peers/member-peers.ts';
import type { Reconfiguration } from './peers/reconfiguration.ts';
import type { Removal } from './peers/removal.ts';
import { CompactionLog } from './state/compaction-report.ts';
import { defragmentAtStart } from './state/defragmentation.ts';
import type { Quota } from './state/quota.ts';
import type { Closing, StateMachineHolder } from './state/state-machine-holder.ts';
import { stateRestorer, watchHubOf } from './state/state-restorer.ts';
import type { StateSize } from './state/state-size.ts';
import { ThreadMirror } from './state/thread-mirror.ts';
import { V2Protection } from './state/v2-protection.ts';
import type { WatchCatchUp } from './state/watch-catch-up.ts';
import { MemberTasks } from './tasks/member-tasks.ts';
import { Publisher, type PublisherPorts } from './tasks/publisher.ts';
import { startTimers } from './timers.ts';
import type { Proposer, Requester, Writes } from './writes/writes.ts';

export class Member implements MemberView {
  readonly clock: Clock;
  readonly meters: MemberMeters;
  readonly memory: MemoryPlan;
  readonly responses: MemberPorts['responses'];
  readonly raft: MemberNode;
  readonly writes: Writes;
  /** Receives the requests of {@link propose}: `writes`, or the prefix quotas in front of it. */
  proposer: Proposer;
  readonly leases: Leases;
  readonly redirection: Redirection;
  readonly health: Health;
  readonly leadership: Leadership;
  readonly leaderPriority: LeaderPriority;
  readonly divergence: DivergenceCheck;
  readonly verdict: VerdictKeeper;
  readonly etcdComparison: EtcdComparison;
  readonly etcdPeers: EtcdPeers;
  readonly logTail: MemberView['logTail'];
  readonly peers: MemberPeers;
  readonly removal: Removal;
  readonly quota: Quota;
  readonly reconfiguration: Reconfiguration;
  readonly tasks: MemberTasks;
  readonly shared: ThreadMirror;
  readonly v2Protection: V2Protection;
  readonly conditions: HealthConditions = {};
  /** Listeners outside the member must not modify its state. */
  readonly events: MemberEvents = new MemberEvents();
  /**
   * Resolves when the cluster knows this member's name and URLs, and its state has been compared
   * with the peers': from then on it may serve.
   */
  readonly published: Promise<void>;
  readonly #continuations = new Continuations((error) => this.contain('request', error));
  readonly #publisher: Publisher;
  readonly #parts: MemberParts;
  readonly #state: StateMachineHolder;
  readonly #logger: MemberPorts['logger'];
  readonly #fatal: (error: unknown) => void;
  readonly #slowApplies: BoundedLog;
  #tickAdvance: Timer | undefined;
  #isStopped = false;
  #hasFailed = false;
  #isCorrupt = false;
  #stopping: Promise<void> | undefined;

  /**
   * Restores the state from `storage` and starts raft. Clients may be served once `published`
   * resolves. Takes ownership of the backend and the WAL, and closes them if it rejects.
   */
  static async start(
    options: MemberOptions,
    storage: OpenedStorage,
    ports: MemberPorts,
  ): Promise<Member> {
    // A compaction resumed from the previous run can fail before the `Member` exists.
    let started: Member | undefined;
    const slowApplies = new BoundedLog(ports.logger, ports);
    const onSlowApply = warningOfSlowEntries(slowApplies, options.warningApplyDurationMs);
    const meters = new MemberMeters({ ...options, clock: ports.clock, onSlowApply });
    const hub = watchHubOf(options, storage, {
      responses: ports.responses,
      term: () => started?.raft.term ?? 0,
      observer: meters.watches,
    });
    const restore = stateRestorer(options, storage, {
      logger: ports.logger,
      clock: ports.clock,
      scheduler: ports.scheduler,
      responses: ports.responses,
      hub,
      // No entry is applied before the `Member` exists.
      untilSynced: (index) => started?.raft.wal.untilSynced(index),
      compactions: new CompactionLog({
        clock: ports.clock,
        logger: ports.logger,
        meters: meters.compactions,
      }),
      fatal: (error) => (started ?? ports).fatal(error),
    });
    try {
      const state = await restore(storage);
      const startFinding = await ports.inspect(state).catch(async (error: unknown) => {
        await state.store.close();
        throw error;
      });
      await defragmentAtStart(options.bootstrapDefragThresholdBytes, {
        clock: ports.clock,
        logger: ports.logger,
        store: state.store,
        size: state.size,
      });
      hub.attach(state.store);
      const restored = { storage, state, hub, meters, slowApplies, restore, startFinding };
      started = new Member(options, restored, ports);
      started.#run(options, ports);
      return started;
    } catch (error) {
      await closeStorage(ports.log, storage.backend);
      throw error;
    }
  }

  private constructor(options: MemberOptions, restoredParts: InspectedParts, ports: MemberPorts) {
    this.clock = ports.clock;
    this.meters = restoredParts.meters;
    this.memory = options.memory;
    this.responses = ports.responses;
    this.#fatal = ports.fatal;
    this.#logger = ports.logger;
    this.#slowApplies = restoredParts.slowApplies;
    const fatal = (error: unknown): void => this.fatal(error);
    const scheduler = guardedScheduler(ports.scheduler, (error) => this.contain('task', error));
    const { events, conditions } = this;
    events.onError = (error) => this.contain('task', error);
    const { clock, logger } = ports;
    const parts = assembleMember(options, restoredParts, ports, {
      scheduler: guardedScheduler(ports.scheduler, fatal),
      taskScheduler: scheduler,
      continuations: this.#continuations,
      fatal,
      events,
      conditions,
      onVersionSet: (previous) => this.tasks.versions.versionSet(previous),
      hiddenFrom: ({ username }) => this.v2Protection.hiddenFrom(username),
      end: (error) => this.#end(error),
      onCorruption: (error) => this.reportCorruption(error),
    });
    this.#parts = parts;
    this.#state = parts.state;
    this.raft = parts.node;
    this.writes = this.proposer = parts.writes;
    this.leases = parts.leases;
    this.redirection = parts.redirection;
    this.health = parts.health;
    this.leadership = parts.leadership;
    this.leaderPriority = parts.leadership.priority;
    this.divergence = parts.divergence;
    this.verdict = parts.divergence.keeper;
    this.logTail = parts.logTail;
    this.peers = parts.peers;
    this.removal = parts.removal;
    this.quota = parts.quota;
    this.reconfiguration = parts.reconfiguration;
    this.etcdPeers = this.#newEtcdPeers(ports);
    this.shared = new ThreadMirror(this, events);
    // After the mirror, which must be the first to learn that the state was replaced.
    this.v2Protection = new V2Protection(this, () => this.shared.changed());
    this.v2Protection.load();
    // All fields of `MemberView` are set now, so the parts below can use `this` as the services do.
    const publisher = this.#newPublisher(options, { scheduler, logger });
    this.#publisher = publisher;
    const { state } = parts;
    this.tasks = new MemberTasks(options, this, {
      scheduler,
      logger,
      fatal,
      clock,
      events,
      fetchPeerVersions: ports.fetchPeerVersions,
      remoteHashes: ports.remoteHashes,
      responses: ports.responses,
      hostMemory: ports.hostMemory,
      etcdDbFiles: ports.etcdDbFiles,
      onSettled: () => publisher.versionSettled(),
      forceSnapshot: () => guarded(() => state.machine.forceSnapshot(), fatal),
      onTakenOver: () => void publisher.published.then(() => state.startCopies()),
      checkpointed: () => publisher.published.then(() => state.machine.state.buffer.flush()),
    });
    this.etcdComparison = this.#newComparison(options, ports);
    const rejecting = this.#whenRejecting();
    this.published = publisher.applied
      .then(() => this.divergence.start(this.tasks.periodic))
      .then(() => Promise.race([publisher.published, rejecting]));
  }

  #newEtcdPeers(ports: MemberPorts): EtcdPeers {
    const { raft, events } = this;
    const onVoterCheckChanged = (): void => this.shared.changed();
    return new EtcdPeers({
      ...ports,
      member: this,
      raft: raft.status,
      events,
      onVoterCheckChanged,
    });
  }

  #newPublisher(options: MemberOptions, ports: Omit<PublisherPorts, 'etcdPeers'>): Publisher {
    const settings = { ...options, requestTimeoutMs: requestTimeoutMs(options) };
    const publisher = new Publisher(settings, this, { ...ports, etcdPeers: this.etcdPeers });
    this.events.reconfigured.on(() => publisher.reconfigured());
    this.events.stateReplaced.on(() => publisher.stateReplaced());
    return publisher;
  }

  #newComparison(options: MemberOptions, ports: MemberPorts): EtcdComparison {
    const { events, conditions, divergence } = this;
    const activeSince = (id: MemberId) => this.#parts.transport.activeSince(id);
    return new EtcdComparison(options, {
      ...ports,
      member: this,
      divergence,
      activeSince,
      events,
      conditions,
    });
  }

  /**
   * Resolves once a verdict stops this member. `published` then stops waiting for the cluster version:
   * a member that lacks its cluster's restored data also lacks that version, until it is repaired.
   */
  #whenRejecting(): Promise<void> {
    return new Promise((resolve) => {
      const check = (): void => (this.verdict.defersToPeers ? resolve() : undefined);
      this.events.servingChanged.on(check);
      check();
    });
  }

  // Getters, because installing a snapshot can replace the whole state in any turn.
  get store(): Store {
    return this.#state.machine.state.store;
  }

  get lessor(): Lessor {
    return this.#state.lessor;
  }

  get cluster(): Cluster {
    return this.#state.cluster;
  }

  get alarms(): Alarms {
    return this.#state.alarms;
  }

  get auth(): AuthStore {
    return this.#state.auth;
  }

  get size(): StateSize {
    return this.#state.size;
  }

  get hub(): WatchHub {
    return this.#state.hub;
  }

  get catchUp(): WatchCatchUp {
    return this.#state.catchUp;
  }

  /** Opens snapshots to send to peers, and saves those received from peers. */
  get snapshots(): SnapshotExchange<Message> {
    return this.#parts.silence;
  }

  moveLeader(to: MemberId, done: TransferDone): void {
    this.leadership.moveLeader(
      to,
      guardedCallback(done, (error) => this.contain('request', error)),
    );
  }

  /**
   * Transfers leadership before a stop, so that the peers need not wait for an election timeout.
   * Does nothing on a follower, or if no other voter is connected.
   */
  handOver(): Promise<void> {
    return this.leadership.request({ reason: 'stop' });
  }

  defragment(scope?: GarbageScope): Promise<void> {
    return this.#state.defragment(scope);
  }

  stateSnapshot(): Promise<StateSnapshot> {
    return this.#state.snapshot();
  }

  /** Removes v2 keys left by etcd from the pending import, once the cluster has imported them. */
  removeImportedV2Rows(rows: readonly Row[]): void {
    const { buffer } = this.#state.machine.state;
    guarded(
      () => removePendingV2Rows(buffer, rows),
      (error) => this.fatal(error),
    );
  }

  newLeaseId(): LeaseId {
    return this.#parts.ids.nextLease();
  }

  propose<K extends RequestKind>(
    kind: K,
    request: RequestOf[K],
    done: (outcome: Outcome<K>) => void,
    requester?: Requester,
  ): void {
    this.proposer.propose(kind, request, this.#continuations.done(done), requester);
  }

  linearizable(read: WaitingRead): void {
    this.raft.linearizable(this.#continuations.read(read));
  }

  whenApplied(read: WaitingRead): void {
    this.raft.whenApplied(this.#continuations.read(read));
  }

  /**
   * Halts the member after an internal error or a disk failure, as a crash would: nothing more is
   * written, and {@link stop} only closes the files.
   */
  fatal(error: unknown): void {
    if (this.#isStopped) return;
    this.#hasFailed = true;
    this.#state.machine.abandon();
    this.#end(error);
  }

  /**
   * Calls {@link fatal} because background work found corrupt data. The state in memory is intact,
   * so a leader first transfers leadership, for at most an election timeout.
   */
  reportCorruption(error: unknown): void {
    if (this.#isStopped || this.#isCorrupt) return;
    this.#isCorrupt = true;
    this.#logger.error('stored data is corrupt or unreadable; this member will exit', { error });
    const fail = (): void => this.fatal(error);
    this.handOver().then(fail, fail);
  }

  /** For tests: takes time in proportion to the state. */
  checkInvariants(): void {
    const { raft, store, lessor, hub, auth, writes, verdict, size } = this;
    for (const part of [raft, store, lessor, hub, auth, writes, verdict]) part.checkInvariants();
    const { buffer } = this.#state.machine.state;
    assert(
      buffer.durableIndex <= buffer.appliedIndex,
      'NODE-I7: the durable index must not exceed the applied index',
    );
    assert(
      size.inUseBytes <= size.totalBytes,
      'NODE-I9: the size in use must not exceed the total size',
    );
  }

  requestFailed(error: unknown): void {
    if (isBug(error) || isBackendFailure(error)) this.contain('request', error);
    else this.#logger.error('failed to serve a request', { error });
  }

  contain(scope: ErrorScope, error: unknown, fields?: LogFields): void {
    if (isBackendFailure(error)) this.fatal(error);
    // The caller of a part that has halted the member gets its error too.
    else if (!this.#hasFailed) this.#logger.contained(scope, error, fields);
  }

  /** Halts the member and reports `error` to its owner, which must then call {@link stop}. */
  #end(error: unknown): void {
    try {
      this.#halt();
    } finally {
      this.#fatal(error);
    }
  }

  /**
   * Stops raft, flushes the applied state and closes all files. Rejects if the backend or the WAL
   * cannot be written; acknowledged writes are in the WALs of a quorum, and are not lost. A
   * positive `writeDbAtStopTimeoutMs` also writes `member/snap/db` for etcd, within that time.
   */
  stop({
    writeDbAtStopTimeoutMs = 0,
  }: Partial<Pick<Closing, 'writeDbAtStopTimeoutMs'>> = {}): Promise<void> {
    if (!this.#isStopped) {
      this.raft.wal.commits.writeLast();
      this.#halt();
    }
    this.responses.close();
    if (this.#stopping === undefined) {
      if (this.#hasFailed) this.raft.wal.abort(serverStopped());
      else this.raft.wal.drain();
    }
    this.#stopping ??= this.#state.close({ flushes: !this.#hasFailed, writeDbAtStopTimeoutMs });
    return this.#stopping;
  }

  #run(options: MemberOptions, { scheduler, others }: MemberPorts): void {
    const halting = guardedScheduler(scheduler, (error) => this.fatal(error));
    const { periodic } = this.tasks;
    this.#tickAdvance = startTimers(this.#parts, options, { periodic, scheduler: halting });
    this.peers.connect(others);
    this.tasks.start();
    this.raft.wake();
    this.#publisher.start();
    void this.published.then(() => {
      this.redirection.start();
      this.leadership.start();
      if (options.divergenceCheck) this.etcdComparison.start(periodic);
      this.etcdPeers.start(periodic);
      // Sampling starts only now, so that the entries replayed at startup do not count as writes.
      periodic.atFixedRate(this.tasks.usage, { runsNow: true });
    });
  }

  #halt(): void {
    this.#isStopped = true;
    this.shared.stop();
    this.#tickAdvance?.cancel();
    this.#publisher.stop();
    this.tasks.stop();
    this.raft.stop();
    this.#state.halt();
    this.removal.stop();
    this.peers.stop();
    this.leadership.stop();
    this.leases.stop();
    this.#parts.walCatchUp.reset();
    this.writes.stop();
    this.#slowApplies.flush();
  }
}
