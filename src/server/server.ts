/**
 * One member as a process runs it: this file and `serving.ts` alone tie the modules to each other and
 * to Node. Start order: bind the ports, open the storage, restore, take part in raft, serve.
 */

import { resolve } from 'node:path';
import { defined } from '../base/assert.ts';
import { isCorruption } from '../base/ports/backend.ts';
import type { LogWriter } from '../wal/index.ts';
import { writeStateInThread } from './backend/database-thread.ts';
import { leftoverLogs } from './backend/leftover-logs.ts';
import { PackedBackend } from './backend/rows/packed-backend.ts';
import { takeSnapshotInThread } from './backend/snapshot-thread.ts';
import { keptStates, type OpenBackend, openStateDir, stageState } from './backend/state-dir.ts';
import { checkRecipients } from './backup/encryption.ts';
import { entriesBeforeSnapshot } from './backup/stored-entries.ts';
import type { DialTls } from './client/peer-agents.ts';
import { hexId } from './cluster/member.ts';
import {
  type Config,
  dialTimeoutMs,
  electionTimeoutMs,
  requestTimeoutMs,
} from './config/config.ts';
import { urlTexts } from './config/member-url.ts';
import type { NameResolver } from './config/name-resolver.ts';
import { discover } from './discovery/discover.ts';
import { CorruptionError } from './member/corruption/corruption-error.ts';
import { initialCheck } from './member/corruption/initial-check.ts';
import { askPeersOver } from './member/corruption/peer-hashes.ts';
import { Member } from './member/member.ts';
import { memberOptions, type PeerEnds } from './member/member-options.ts';
import type { Spooling } from './member/response-gate.ts';
import type { MemberState } from './member/state/member-state.ts';
import { askVersionsOf } from './member/tasks/version-monitor.ts';
import { BackendMeters, WalMeters } from './meters/disk-meters.ts';
import type { DiskMeters } from './metrics/disk-series.ts';
import { type BoundPoints, MemberListeners } from './net/member-listeners.ts';
import { PeerTls } from './net/tls/peer-tls.ts';
import { HttpPeerTransport } from './peer/http-peer-transport.ts';
import { ExtensionRpcClient } from './peer/rpc/extension-rpc-client.ts';
import { HttpLeaderRequests } from './peer/rpc/http-leader-requests.ts';
import { HttpRemoteCluster } from './peer/rpc/http-remote-cluster.ts';
import { HttpRemoteHashes } from './peer/rpc/http-remote-hashes.ts';
import { startingMemberHandler } from './peer/serve/starting-member.ts';
import { DataVolumes } from './platform/data-volumes.ts';
import { checkSpace, freeBytesAsync } from './platform/disk-space.ts';
import { dnsResolver } from './platform/dns-resolver.ts';
import { growingFiles } from './platform/growing-file.ts';
import { linuxFileLocks } from './platform/linux-file-locks.ts';
import type { NamedLogger } from './platform/logging/logger.ts';
import { NodeFileSystem } from './platform/node-file-system.ts';
import { MainThreadProfiler } from './platform/profiler.ts';
import { realClock, realRandom, realScheduler } from './platform/real-ports.ts';
import { SpoolFiles } from './platform/spool-files.ts';
import { WalLock } from './platform/wal-lock.ts';
import { WalThread } from './platform/wal-thread/wal-thread.ts';
import { openLiveSettings } from './reload/live-settings.ts';
import type { Reloadable } from './reload/reloader.ts';
import { checkDisk } from './self-healing/disk-check.ts';
import { Provenance } from './self-healing/provenance.ts';
import { Rejoin } from './self-healing/rejoin.ts';
import { checkStart } from './self-healing/start-check.ts';
import { Serving } from './serving.ts';
import { bootstrap } from './storage/bootstrap.ts';
import {
  type BootstrapPlan,
  type BootstrapPorts,
  planBootstrap,
} from './storage/bootstrap-plan.ts';
import { DatabaseFile } from './storage/database-file.ts';
import { forceNewCluster } from './storage/force-new-cluster.ts';
import { type OpenedStorage, openStorage } from './storage/open-storage.ts';
import { isDamagedData } from './storage/quarantine.ts';
import { setV2BackupGuard, type V2GuardPorts } from './storage/v2-backup-guard.ts';

/** How long running calls may go on when the server stops. */
const SHUTDOWN_GRACE_MS = 2000;

export class Server {
  /** Rejects when the member cannot go on; the process has to end then. */
  readonly failed: Promise<never>;
  readonly #logger: NamedLogger;
  readonly #names: NameResolver;
  readonly #fail: (error: unknown) => void;
  readonly #disk: DiskMeters = { wal: new WalMeters(), backend: new BackendMeters() };
  #peerTls: PeerTls | undefined;
  readonly #dialTls: DialTls = (to) =>
    defined(this.#peerTls, 'it is read at the start').connect(to);
  readonly #remote = new HttpRemoteCluster(this.#dialTls);
  #profiler: MainThreadProfiler | undefined;
  #leaderRequests: HttpLeaderRequests | undefined;
  #remoteHashes: HttpRemoteHashes | undefined;
  #extensionRpc: ExtensionRpcClient | undefined;
  #transport: HttpPeerTransport | undefined;
  #member: Member | undefined;
  #ports: MemberListeners | undefined;
  #serving: Serving | undefined;
  #rejoin: Rejoin | undefined;
  #provenance: Provenance | undefined;
  #bootstrapPlan: Promise<BootstrapPlan> | undefined;
  #walLock: WalLock | undefined;
  #removeV2BackupGuard: (() => void) | undefined;
  #writeDbAtStopTimeoutMs = 0;
  #isStarting = true;

  /** Starts a member; resolves when it serves clients. Rejects with what stands in the way. */
  static async start(config: Config, logger: NamedLogger, names = dnsResolver): Promise<Server> {
    const first = new Server(logger, names);
    try {
      return await first.#started(config);
    } catch (error) {
      if (!isDamagedData(error)) throw error;
      // Nothing is touched before a majority has agreed to take the member back without it.
      const plan = await first.#rejoin?.planReplacement().catch((refusal: unknown) => {
        logger.error('failed to replace this member', { error: refusal });
      });
      if (plan === undefined) throw error;
      logger.error('data directory is corrupt; moved it aside and rejoining as a new member', {
        error,
        paths: new DataVolumes(config).quarantine(),
      });
      const second = new Server(logger, names);
      second.#bootstrapPlan = Promise.resolve(plan);
      return second.#started(config);
    }
  }

  private constructor(logger: NamedLogger, names: NameResolver) {
    this.#logger = logger;
    this.#names = names;
    let fail: (error: unknown) => void = () => undefined;
    this.failed = new Promise<never>((_resolve, reject) => {
      fail = reject;
    });
    // A caller that awaits it gets the failure; until then it is no unhandled rejection.
    this.failed.catch(() => undefined);
    this.#fail = fail;
  }

  get reloadable(): Reloadable | undefined {
    return this.#serving;
  }

  get access(): BoundPoints & { readonly isAuthEnabled: boolean } {
    const { bound } = defined(this.#ports, 'a server that has started has ports');
    return { ...bound, isAuthEnabled: this.#member?.auth.isEnabled === true };
  }

  announce(): void {
    this.#ports?.announce();
  }

  /** Lets running calls end, puts everything on disk, lets go of ports and files. */
  async stop(): Promise<void> {
    const sinceMs = realClock.monotonicMs();
    await this.#member?.handOver();
    this.#ports?.stopAccepting();
    this.#serving?.endCalls();
    await this.#ports?.close(SHUTDOWN_GRACE_MS);
    await this.#serving?.close();
    this.#leaderRequests?.close();
    this.#remoteHashes?.close();
    this.#extensionRpc?.close();
    this.#profiler?.close();
    await this.#transport?.stop();
    const leftMs = this.#writeDbAtStopTimeoutMs - (realClock.monotonicMs() - sinceMs);
    await this.#member?.stop({
      writeDbAtStopTimeoutMs: this.#writeDbAtStopTimeoutMs === 0 ? 0 : Math.max(leftMs, 1),
    });
    this.#removeV2BackupGuard?.();
    // Last: an etcd that started earlier would open the database that the stop is replacing.
    this.#walLock?.release();
  }

  async #started(config: Config): Promise<Server> {
    try {
      await Promise.race([this.#start(config), this.failed]);
      return this;
    } catch (error) {
      await this.stop();
      throw error;
    }
  }

  async #start(config: Config): Promise<void> {
    this.#writeDbAtStopTimeoutMs = config.writeDbAtStopTimeoutMs;
    await checkRecipients(config.backup?.recipients ?? []);
    this.#peerTls = await PeerTls.open(config.peerTls, this.#logger);
    const settings = await openLiveSettings(config, this.#logger);
    if (config.enablePprof) this.#profiler = await MainThreadProfiler.open();
    this.#ports = await MemberListeners.open(config, this.#peerTls, this.#logger);
    if (config.selfHealing.autoRejoin) {
      const rejoin = this.#openRejoin(config);
      this.#rejoin = rejoin;
      this.#ports.servePeersWhileStarting(startingMemberHandler('report', () => rejoin.report()));
    }
    const storage = await this.#openStorage(config);
    const disk = { files: new NodeFileSystem(), logger: this.#logger.named('care') };
    const older = config.backup === undefined ? [] : entriesBeforeSnapshot(storage, disk);
    this.#extensionRpc = new ExtensionRpcClient(
      storage.cluster,
      electionTimeoutMs(config),
      this.#dialTls,
    );
    this.#member = await this.#startMember(config, storage);
    const transport = defined(this.#transport, 'a member is connected when it has started');
    this.#serving = new Serving(settings, {
      member: this.#member,
      transport,
      askPeers: askPeersOver(
        defined(this.#remoteHashes, 'it is there when a member starts'),
        this.#logger.named('care'),
      ),
      extensionRpc: this.#extensionRpc,
      origin: {
        provenance: defined(this.#provenance, 'it is read when a member starts'),
        mountPoints: new DataVolumes(config).mountPoints,
        hasSnapshot: storage.snapshot.index > 0,
      },
      disk: this.#disk,
      isStarting: () => this.#isStarting,
      profiler: this.#profiler,
      pendingV2Rows: storage.pendingV2Rows,
      logger: this.#logger,
    });
    const { handlers, selfHealing, backups } = this.#serving;
    backups?.log.remember([...older.splice(0), ...storage.entries]);
    // Callbacks keep the storage alive. Raft has its own list, from which it drops old entries.
    storage.entries.length = 0;
    this.#ports.servePeers(handlers);
    this.#ports.serveMetrics(handlers);
    // The console starts early, to show why a member has no quorum, unless that would bypass auth.
    const awaitsAuth = config.rootPasswordFile !== '' && !this.#member.auth.isEnabled;
    if (!awaitsAuth) await this.#serving.openConsole(this.#ports);
    await this.#member.published;
    await selfHealing.start();
    backups?.start();
    if (config.rootPasswordFile !== '') await this.#serving.enableAuth();
    if (awaitsAuth) await this.#serving.openConsole(this.#ports);
    await this.#ports.serveClients(handlers);
    this.#isStarting = false;
  }

  async #openStorage(config: Config): Promise<OpenedStorage> {
    const logger = this.#logger.named('storage');
    const { unsafeNoFsync } = config;
    const files = new NodeFileSystem({ unsafeNoFsync });
    // Who finds no place in a cluster leaves nothing behind that looks like a member.
    const isNew = (): boolean => files.stat(`${resolve(config.dataDir)}/member`) === undefined;
    if (isNew() && this.#bootstrapPlan === undefined) {
      const plan = await this.#rejoin?.planEmptyStart();
      if (plan !== undefined) this.#bootstrapPlan = Promise.resolve(plan);
    }
    if (isNew() && config.discovery !== undefined) await this.#plan(config);
    const openLevel: OpenBackend<PackedBackend> = (folder, mode) =>
      PackedBackend.open(folder, mode, {
        unsafeNoFsync,
        meters: this.#disk.backend,
        keepsReserve: true,
        onKeyFileError: (error) => {
          logger.warn('failed to write a key file', { error });
          if (isCorruption(error)) this.#member?.reportCorruption(error);
        },
      });
    const logFolder = resolve(config.walDir || `${config.dataDir}/member/wal`);
    this.#walLock = new WalLock(logFolder, logger);
    this.#walLock.acquire();
    const storage = await openStorage(
      {
        dataDir: resolve(config.dataDir),
        walDir: config.walDir === '' ? undefined : resolve(config.walDir),
        maxLearners: config.maxLearners,
        dropsV2Content: config.dropsV2Content,
        enableV2: config.enableV2,
        identity: () => this.#plan(config),
      },
      {
        files,
        logger,
        openBackend: (path) => openStateDir(path, files, openLevel),
        stageBackend: (path) => stageState(path, files, openLevel),
        keptStates: (path) => keptStates(path, files, openLevel),
        leftovers: (path) => leftoverLogs(path, files),
        locks: linuxFileLocks,
        yieldTurn: () => new Promise((resume) => realScheduler.defer(resume)),
      },
    );
    // Again, for a new member, whose WAL did not exist before.
    this.#walLock.acquire();
    this.#guardV2Backups(config, storage.snapshotDirectory, { files, logger });
    logger.info('opened storage', {
      'local-member-id': hexId(storage.member),
      'cluster-id': hexId(storage.cluster),
      'consistent-index': storage.meta.consistentIndex,
      'log-entries': storage.entries.length,
      'snapshot-index': storage.snapshot.index,
    });
    const { slowDiskThresholdMs } = config.selfHealing;
    if (slowDiskThresholdMs > 0)
      checkDisk(logFolder, slowDiskThresholdMs, { files, logger, clock: realClock });
    return storage;
  }

  #guardV2Backups(config: Config, directory: string, ports: V2GuardPorts): void {
    if (config.enableV2) {
      ports.logger.warn(
        'etcdctl backup does not copy v2 keys of etcd-ts; use etcdctl snapshot save',
      );
    }
    // With a database file beside the WAL, `etcdctl backup --with-v3` works and must keep working.
    setV2BackupGuard(directory, config.enableV2 && config.writeDbIntervalMs === 0, ports);
    this.#removeV2BackupGuard = () => setV2BackupGuard(directory, false, ports);
  }

  async #startMember(config: Config, opened: OpenedStorage): Promise<Member> {
    const log = new WalThread({
      position: opened.position,
      snapshotDirectory: opened.snapshotDirectory,
      logger: this.#logger.named('wal'),
      meters: this.#disk.wal,
      unsafeNoFsync: config.unsafeNoFsync,
      lock: this.#walLock,
      onFatal: this.#fail,
    });
    const storage = await this.#begun(config, opened, log);
    const plan = await this.#bootstrapPlan;
    const files = new NodeFileSystem({ unsafeNoFsync: config.unsafeNoFsync });
    const provenance = new Provenance(files, resolve(config.dataDir, 'member'));
    this.#provenance = provenance;
    const timeouts = { requestMs: requestTimeoutMs(config), dialMs: dialTimeoutMs(config) };
    this.#leaderRequests = new HttpLeaderRequests(timeouts, this.#dialTls);
    this.#remoteHashes = new HttpRemoteHashes(requestTimeoutMs(config), this.#dialTls);
    return Member.start(memberOptions(config), storage, {
      logger: this.#logger.named('member'),
      clock: realClock,
      scheduler: realScheduler,
      random: realRandom,
      log,
      connect: (ends) =>
        this.#connect(config, storage, { ...ends, snapshots: provenance.guard(ends.snapshots) }),
      others: plan?.others ?? [],
      snapshotStorage: {
        ...opened,
        checkSpace,
        createFile: growingFiles({ unsafeNoFsync: config.unsafeNoFsync }),
      },
      takeSnapshot: takeSnapshotInThread(this.#logger.named('storage')),
      former: opened.former,
      databaseFile: this.#databaseFile(config, opened),
      atLeader: this.#leaderRequests,
      askVersions: askVersionsOf(this.#remote, requestTimeoutMs(config)),
      remoteHashes: this.#remoteHashes,
      clientBuffers: this.#ports?.clientBuffers,
      spooling: this.#openSpooling(config),
      inspect: (state) => this.#inspect(config, opened, state),
      fatal: this.#fail,
    });
  }

  #openSpooling({ dataDir, memory }: Config): Spooling {
    const files = new SpoolFiles(resolve(dataDir, 'member'), {
      scheduler: realScheduler,
      logger: this.#logger.named('storage'),
      freeBytes: freeBytesAsync,
    });
    // Half, because the response is copied on its way to a connection thread.
    return { memoryBytesMax: memory.shares.ranges / 2, files };
  }

  /** The file that a stopped member leaves to a real etcd. */
  #databaseFile({ unsafeNoFsync }: Config, { snapshotDirectory }: OpenedStorage): DatabaseFile {
    return new DatabaseFile(snapshotDirectory, {
      files: new NodeFileSystem({ unsafeNoFsync }),
      logger: this.#logger.named('storage'),
      writeState: writeStateInThread(this.#logger.named('storage'), { unsafeNoFsync }),
    });
  }

  /** Compares what a member has from its former life with what the others have, if asked to. */
  async #inspect(config: Config, opened: OpenedStorage, state: MemberState): Promise<void> {
    const logger = this.#logger.named('member');
    const remote = defined(this.#remoteHashes, 'it is there when a member starts');
    const askPeers = askPeersOver(remote, logger);
    try {
      const isDecided =
        this.#rejoin !== undefined &&
        (await checkStart(
          { ...state, appliedIndex: opened.meta.consistentIndex, clock: realClock },
          {
            askPeers,
            callPeer: defined(this.#extensionRpc, 'the client exists before the member starts')
              .askText,
            provenance: defined(this.#provenance, 'it is read when a member starts'),
            mountPoints: new DataVolumes(config).mountPoints,
            comparesHashes: config.selfHealing.autoRepairIntervalMs > 0,
            others: (await this.#bootstrapPlan)?.others ?? [],
            scheduler: realScheduler,
            logger: this.#logger.named('care'),
          },
        ));
      if (opened.isNew || !config.initialCorruptCheck) return;
      await initialCheck(state, requestTimeoutMs(config), { askPeers, logger }).catch(
        (error: unknown) => {
          // A majority has decided which member differs, and auto-repair replaces that state.
          if (isDecided && error instanceof CorruptionError) return;
          logger.error('checkInitialHashKV failed', { error });
          throw error;
        },
      );
    } catch (error) {
      await state.store.close();
      throw error;
    }
  }

  /** The storage with a log that has begun: whose and how is decided by flags for a new one only. */
  async #begun(config: Config, opened: OpenedStorage, log: LogWriter): Promise<OpenedStorage> {
    if (opened.isNew) {
      this.#bootstrapPlan ??= this.#rejoin?.planResumedStart(opened);
      return bootstrap(opened, await this.#plan(config), log);
    }
    if (config.discovery !== undefined) {
      this.#logger.warn('discovery token is ignored since cluster already initialized');
    }
    if (!config.forceNewCluster) return opened;
    this.#logger.info('forcing restart member', { 'local-member-id': hexId(opened.member) });
    return forceNewCluster(opened, urlTexts(config.initialAdvertisePeerUrls), log);
  }

  /** Made once: other members are asked for it. */
  #plan(config: Config): Promise<BootstrapPlan> {
    this.#bootstrapPlan ??= Promise.resolve(this.#rejoin?.planEmptyStart()).then(
      (plan) => plan ?? planBootstrap(config, this.#bootstrapPorts()),
    );
    return this.#bootstrapPlan;
  }

  #bootstrapPorts(): BootstrapPorts {
    return {
      names: this.#names,
      remote: this.#remote,
      discover: (service, own) => discover(service, own, this.#logger.named('discovery')),
    };
  }

  #openRejoin(config: Config): Rejoin {
    return new Rejoin(config, {
      ...this.#bootstrapPorts(),
      disks: new DataVolumes(config),
      // Not the peer port, which accepts a certificate only from the hosts that it names.
      onBootstrapNeeded: () =>
        this.#ports?.serveClientsWhileStarting(
          startingMemberHandler('bootstrap', () => {
            this.#rejoin?.permitBootstrap();
            return '';
          }),
        ),
      clock: realClock,
      random: realRandom,
      scheduler: realScheduler,
      logger: this.#logger.named('care'),
      askIn: (cluster, networkMs) => (member, name, text) => {
        const extensionRpc = new ExtensionRpcClient(cluster, networkMs, this.#dialTls);
        return extensionRpc.askText(member, name, text).finally(() => extensionRpc.close());
      },
    });
  }

  /** The connections to the other members, made when the member asks for them. */
  #connect(config: Config, storage: OpenedStorage, ends: PeerEnds): HttpPeerTransport {
    this.#transport = new HttpPeerTransport(
      {
        memberId: storage.member,
        clusterId: storage.cluster,
        peerURLs: urlTexts(config.initialAdvertisePeerUrls),
        dialTimeoutMs: dialTimeoutMs(config),
        tls: this.#dialTls,
      },
      {
        clock: realClock,
        scheduler: realScheduler,
        logger: this.#logger.named('peers'),
        ...ends,
      },
    );
    return this.#transport;
  }
}
