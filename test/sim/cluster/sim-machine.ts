/**
 * A machine of a simulated cluster: disks, clocks, a place on the network, and the member that runs
 * on it, life after life.
 */

import { defined } from '../../../src/base/assert.ts';
import { CodedError } from '../../../src/base/coded-error.ts';
import { FileError, type FileErrorCode } from '../../../src/base/ports/file-system.ts';
import type { Logger } from '../../../src/base/ports/logger.ts';
import { Backups } from '../../../src/features/backup/backups.ts';
import type { BackupStore } from '../../../src/features/backup/store.ts';
import { entriesBeforeSnapshot } from '../../../src/features/backup/stored-entries.ts';
import { RepairError } from '../../../src/features/self-healing/repair-error.ts';
import {
  SelfHealing,
  type SelfHealingPorts,
} from '../../../src/features/self-healing/self-healing.ts';
import { checkStart } from '../../../src/features/self-healing/start-check.ts';
import { ServerError } from '../../../src/member/cluster/server-error.ts';
import type { BackupConfig } from '../../../src/member/config/backup-config.ts';
import { type Config, requestTimeoutMs } from '../../../src/member/config/config.ts';
import type { SelfHealingConfig } from '../../../src/member/config/self-healing-config.ts';
import type { BootstrapPlan } from '../../../src/member/data-dir/bootstrap.ts';
import { bootstrap } from '../../../src/member/data-dir/bootstrap.ts';
import { forceNewCluster } from '../../../src/member/data-dir/force-new-cluster.ts';
import type { OpenedStorage } from '../../../src/member/data-dir/open-storage.ts';
import type { Situation } from '../../../src/member/first-start/evidence.ts';
import { askPeersOver } from '../../../src/member/runtime/corruption/peer-hashes.ts';
import { Provenance } from '../../../src/member/runtime/divergence/provenance.ts';
import { VerdictKeeper } from '../../../src/member/runtime/divergence/verdict-keeper.ts';
import { peerReadTimeoutMs } from '../../../src/member/runtime/health/health.ts';
import type { Member } from '../../../src/member/runtime/member.ts';
import type { MemberOptions, PeerCallbacks } from '../../../src/member/runtime/member-options.ts';
import { peerVersionFetcher } from '../../../src/member/runtime/tasks/version-monitor.ts';
import type { Entry, Message } from '../../../src/pb/index.ts';
import { memberServices } from '../../../src/server/peer/serve/peer-services.ts';
import { type LogCommand, type WalBatch, walExists } from '../../../src/wal/index.ts';
import { memoryGrowingFiles } from '../../support/server/snapshots.ts';
import { type BeginLog, type ClusterPorts, MemberProcess } from '../member-process.ts';
import { PowerLossError } from '../memory-file-system.ts';
import { PeerRpc } from '../network/peer-rpc.ts';
import type { Host, SimNetwork } from '../network/sim-network.ts';
import { SimPeerTransport } from '../network/sim-peer-transport.ts';
import type { ProcessTime } from '../process-time.ts';
import type { SeededRandom } from '../seeded-random.ts';
import { SimDisks } from '../sim-disks.ts';
import { planFirstStart } from './first-plan.ts';

/** How a life ends: the process only, or the power of the machine. */
export type CrashKind = 'kill' | 'power';

/** What a machine tells its owner. */
export interface MachineEvents {
  /** A member runs, but has applied nothing new yet. */
  started(machine: SimMachine, member: Member, opened: OpenedStorage): void;
  /** Something goes to the log. */
  appended(machine: SimMachine, batch: WalBatch): void;
  /** The log has carried something out, of which the member hears next. */
  logged(machine: SimMachine, command: LogCommand): void;
  /** The member sends messages to others. */
  sends(machine: SimMachine, messages: readonly Message[]): void;
  /** A life has ended by itself, or its start has failed; `error` says why. */
  ended(machine: SimMachine, error: unknown): void;
  /** A promise was broken. */
  failed(text: string, error: unknown): void;
}

/** For members that look after themselves. */
export interface SimSelfHealing {
  readonly config: SelfHealingConfig;
  readonly backup?: BackupConfig;
  /** Required with `backup`. */
  readonly openStore?: (time: ProcessTime) => BackupStore;
}

/** A volume that is not mounted yet; the machine's `disks` are then the empty directory under it. */
export interface LateVolume {
  readonly disks: SimDisks;
  /** Whether the machine's own configuration names it; otherwise only the peers know of it. */
  readonly isInFstab: boolean;
}

type Origin = Pick<SelfHealingPorts, 'callPeer' | 'provenance' | 'mountPoints' | 'hasSnapshot'>;

const MOUNT_POINT = '/data';

export interface MachinePorts {
  readonly selfHealing?: SimSelfHealing | undefined;
  readonly network: SimNetwork;
  readonly host: Host;
  /** What goes on when nothing runs here. */
  readonly control: ProcessTime;
  readonly random: SeededRandom;
  readonly options: MemberOptions;
  readonly threads?: number | undefined;
  readonly events: MachineEvents;
  /** Asked of a member without data. */
  readonly config: () => Promise<Config>;
}

export class SimMachine {
  readonly name: string;
  readonly host: Host;
  readonly peerUrl: string;
  disks = new SimDisks();
  provenance: Provenance | undefined;
  lateVolume: LateVolume | undefined;
  /** Flags that the operator has changed. They take effect at the next start. */
  flags: Partial<Config> = {};
  /** Its disks are from another cluster, so the monitors of this one ignore it. */
  isForeign = false;
  /** Without data, it starts under its old ID as etcd does. Its peers must cope with that. */
  reusesLostId = false;
  /** States that were saved to a file before a repair. */
  statesKept = 0;
  /** Its member was removed from the cluster: it does not start again. */
  isRetired = false;
  /** The operator keeps it switched off: `boot` does nothing. */
  isSwitchedOff = false;
  /** It is a founder's, or its member has run. */
  hasJoined = false;
  /** Lives that have begun. */
  lives = 0;
  /** An error of the disk was planned in this life. */
  hasFailingDisk = false;
  /** A clean stop has begun, which may outlast the fault that began it. */
  isStopping = false;
  readonly #ports: MachinePorts;
  #process: MemberProcess | undefined;
  /** Its life has ended by itself, but its disks are not let go of yet. */
  #isEnding = false;
  #isPublished = false;
  /** Made once in a life. */
  #planned: Promise<BootstrapPlan> | undefined;

  constructor(peerUrl: string, ports: MachinePorts) {
    this.name = ports.host.name;
    this.host = ports.host;
    this.peerUrl = peerUrl;
    this.#ports = ports;
  }

  /** Something runs, if only a start or an end. */
  get isUp(): boolean {
    return this.#process !== undefined || this.#isEnding;
  }

  /** The member, if it runs. */
  get member(): Member | undefined {
    return this.#process?.isRunning === true ? this.#process.member : undefined;
  }

  get hasWal(): boolean {
    return walExists(this.disks.files, '/data/member/wal');
  }

  get process(): MemberProcess {
    return defined(this.#process, 'a process runs');
  }

  get selfHealing(): SelfHealing | undefined {
    return this.host.selfHealing;
  }

  /** It serves clients. */
  get isPublished(): boolean {
    return this.#isPublished;
  }

  /** Begins a life. */
  boot(): void {
    const { host, random, options, events } = this.#ports;
    if (this.isSwitchedOff) return;
    this.#note('boots');
    this.lives++;
    this.#planned = undefined;
    const process: MemberProcess = new MemberProcess(options, {
      threads: this.#ports.threads,
      disks: this.disks,
      time: host.time,
      random: random.fork(),
      logger: this.#logger(),
      identity: () => this.#plan('none'),
      fatal: (error) => this.#ends(process, error),
      onPowerLoss: () => this.#ends(process, new PowerLossError('the power is gone')),
      onAppend: (batch) => this.isForeign || events.appended(this, batch),
      onLogged: (command) => this.isForeign || events.logged(this, command),
    });
    this.#process = process;
    this.#start(process).catch((error: unknown) => this.#ends(process, error));
  }

  /** Ends the life, if there is one, between two steps. */
  crash(how: CrashKind): void {
    this.#note(`crashes (${how})`);
    if (how === 'kill') this.host.transport?.closeStreams();
    this.disks =
      how === 'power'
        ? this.disks.afterPowerLoss(this.#ports.random)
        : this.disks.afterProcessDeath();
    this.#forget();
  }

  /** Stops the member as a signal does; `stopped` is called when it has ended. */
  stop(stopped: () => void): void {
    const process = this.#process;
    const member = this.member;
    if (process === undefined || member === undefined) return;
    this.#note('stops');
    this.isStopping = true;
    const stopping = async (): Promise<void> => {
      await member.handOver();
      process.calls.endAll();
      this.selfHealing?.stop();
      if (this.host.backups !== undefined) await this.host.backups.close();
      await this.host.transport?.stop();
      await member.stop();
    };
    stopping().then(
      () => {
        if (this.#process !== process) return;
        this.#ports.control.defer(() => {
          if (this.#process !== process) return;
          this.disks = this.disks.afterProcessDeath();
          this.#forget();
          stopped();
        });
      },
      (error: unknown) => this.#ends(process, error),
    );
  }

  /** The nth call from now that writes to a disk fails. */
  failDiskCall(nth: number, code: FileErrorCode): void {
    this.hasFailingDisk = true;
    this.disks.files.failCall(nth, code);
  }

  /** So many more calls that write to a disk, then the power is gone. */
  losePowerAfter(calls: number): void {
    this.disks.files.losePowerAfter(calls);
  }

  /** In the middle of a larger write the power is gone: a part of it may be there. */
  losePowerInWrite(): void {
    this.disks.files.losePowerInWrite();
  }

  /** Everything that goes to the log takes up to so much longer. */
  slowDisk(ms: number): void {
    if (this.member !== undefined) this.process.log.slownessMs = ms;
  }

  /** Nothing goes to the log any more, or does again. */
  hangDisk(isHanging: boolean): void {
    if (this.member !== undefined) this.process.log.isStalled = isHanging;
  }

  /** Nothing goes to the backend any more, or does again. */
  hangBackend(isHanging: boolean): void {
    if (this.member !== undefined) this.process.holdsCommits = isHanging;
  }

  /** Forgets the faults that were planned. */
  calmDown(): void {
    this.slowDisk(0);
    if (this.member !== undefined) {
      this.process.readMs = 0;
      this.process.isQuotaFull = false;
    }
    this.hangDisk(false);
    this.hangBackend(false);
    this.disks.files.forgetFaults();
  }

  #note(text: string): void {
    this.#ports.network.trace.note(`${this.name} ${text}`);
  }

  async #start(process: MemberProcess): Promise<void> {
    const { network, host, options, events } = this.#ports;
    if (this.#hasAutoRejoin) host.starting = { report: () => undefined };
    const opened = await process.open();
    const plan = opened.isNew ? await this.#plan(opened) : undefined;
    const questions = new PeerRpc(network, host, requestTimeoutMs(options));
    const callPeer = questions.peerCallerFor(opened.cluster);
    const provenance = (this.provenance = new Provenance(this.disks.files, '/data/member'));
    const origin = {
      callPeer,
      provenance,
      mountPoints: [MOUNT_POINT],
      hasSnapshot: opened.snapshot.index > 0,
    };
    const others = plan?.others ?? [];
    const repair = this.#repairHooks(opened, questions, { ...origin, others });
    const disk = { files: this.disks.files, logger: this.#logger() };
    const older = this.#ports.selfHealing === undefined ? [] : entriesBeforeSnapshot(opened, disk);
    let storage = opened;
    const begin: BeginLog = async (found, log) => {
      if (plan !== undefined) storage = await bootstrap(found, plan, log);
      else if (this.flags.forceNewCluster === true) {
        storage = await forceNewCluster(found, [this.peerUrl], log);
        await VerdictKeeper.clearStored(provenance);
      }
      return storage;
    };
    const member = await process.run(opened, begin, {
      connect: (ends) => this.#connect(process, opened, ends),
      provenance,
      others,
      ...repair,
      snapshotStorage: { ...opened, createFile: memoryGrowingFiles(this.disks.files) },
      atLeader: questions,
      callPeer,
      readAtPeer: (peer) => questions.servesRead(peer.peerURLs, peerReadTimeoutMs(options)),
      fetchPeerVersions: peerVersionFetcher(questions, requestTimeoutMs(options)),
      remoteHashes: questions,
    });
    this.hasJoined = true;
    if (!this.isForeign) events.started(this, member, storage);
    host.services = memberServices(member, {
      get clusterVersion() {
        return member.cluster.version;
      },
      get storageVersion() {
        return member.cluster.storageVersion;
      },
    });
    member.events.servingChanged.on(() => process.calls.endAll());
    this.#openSelfHealing(process, origin);
    await this.#serve(process, [...older, ...storage.entries]);
  }

  async #serve(process: MemberProcess, entries: readonly Entry[]): Promise<void> {
    const { host } = this;
    const { member } = process;
    host.backups?.log.remember(entries);
    await member.published;
    if (host.selfHealing !== undefined) await host.selfHealing.start();
    host.backups?.start();
    this.#isPublished = true;
    this.#note('serves');
    const onHandlerError = (error: unknown): void => member.fatal(error);
    host.serving = { table: process.services, connections: new Set(), onHandlerError };
  }

  /** What the server plugs into a member with auto-rejoin. */
  #repairHooks(
    { meta, entries }: OpenedStorage,
    questions: PeerRpc,
    origin: Origin & Pick<BootstrapPlan, 'others'>,
  ) {
    const { time } = this.host;
    if (!this.#hasAutoRejoin) return undefined;
    const logger = this.#logger();
    const askPeers = askPeersOver(questions, logger);
    const comparesHashes = this.#ports.selfHealing?.config.autoRepairIntervalMs !== 0;
    const inspect: ClusterPorts['inspect'] = async (state) => {
      const { finding } = await checkStart(
        { ...state, appliedIndex: meta.consistentIndex, clock: time },
        { ...origin, askPeers, entries, comparesHashes, logger, scheduler: time },
      );
      return finding;
    };
    return { inspect };
  }

  #openSelfHealing({ member }: MemberProcess, origin: Origin): void {
    const { selfHealing, host } = this.#ports;
    if (selfHealing === undefined) return;
    const logger = this.#logger();
    const ports = {
      ...origin,
      member,
      logger,
      peers: defined(host.transport, 'it is connected'),
      scheduler: host.time,
      openStore: () => defined(selfHealing.openStore, 'a backup has a store')(host.time),
      random: this.#ports.random.fork(),
      restoredFrom: () => undefined,
      putAside: () => Promise.resolve(`wrong-state.${++this.statesKept}.db`),
    };
    host.selfHealing = new SelfHealing(selfHealing.config, ports);
    if (selfHealing.backup !== undefined)
      host.backups = new Backups(selfHealing.backup, ports, host.selfHealing.repair);
  }

  #connect(process: MemberProcess, opened: OpenedStorage, ends: PeerCallbacks): SimPeerTransport {
    const { network, host } = this.#ports;
    const { member, cluster } = opened;
    const onSaveError = (error: unknown): void => {
      // A graceful stop aborts the row streams that are arriving.
      const isAborted = error instanceof ServerError && error.code === 'SERVER_STOPPED';
      if (isAborted && this.isStopping) return;
      const isInjected = error instanceof CodedError && error.cause instanceof FileError;
      if (error instanceof PowerLossError) this.#ends(process, error);
      else if (!(error instanceof FileError || error instanceof RepairError || isInjected))
        this.#ports.events.failed('a bad snapshot came', error);
    };
    const transport = new SimPeerTransport(
      { member, cluster },
      { ...ends, network, host, onSaveError },
    );
    const send = transport.send.bind(transport);
    transport.send = (messages) => {
      if (this.#process === process && !this.isForeign) this.#ports.events.sends(this, messages);
      send(messages);
    };
    return transport;
  }

  #plan(data: Situation['data']): Promise<BootstrapPlan> {
    const disks = {
      hasWal: () => this.hasWal,
      unmounted: (remembered: readonly string[]) => {
        if (this.lateVolume === undefined) return [];
        return this.lateVolume.isInFstab ? [MOUNT_POINT] : remembered;
      },
    };
    const reusesLostId = this.reusesLostId && !this.#hasAutoRejoin;
    const machine = { ...this.#ports, disks, reusesLostId, logger: this.#logger() };
    this.#planned ??= this.#ports.config().then((config) => {
      const selfHealing = this.#ports.selfHealing?.config ?? config.selfHealing;
      return planFirstStart({ ...config, selfHealing }, data, machine);
    });
    return this.#planned;
  }

  get #hasAutoRejoin(): boolean {
    return this.#ports.selfHealing?.config.autoRejoin === true;
  }

  /** The life ends by itself, soon: what runs now runs to its end. */
  #ends(process: MemberProcess, error: unknown): void {
    if (this.#process !== process) return;
    this.#process = undefined;
    this.#isEnding = true;
    this.#note(`ends: ${String(error)}`);
    this.host.time.pause();
    this.#ports.control.defer(() => {
      const { events } = this.#ports;
      if (isRemoval(error)) this.isRetired = true;
      else if (!this.#isExpected(error)) events.failed(`${this.name} ended by itself`, error);
      // After a failed sync nobody knows what the page cache holds that the disk does not.
      this.crash(isRemoval(error) ? 'kill' : 'power');
      events.ended(this, error);
    });
  }

  #isExpected(error: unknown): boolean {
    if (error instanceof PowerLossError) return true;
    if (!(error instanceof CodedError)) return false;
    // A joining member may start too early, or find no peer that responds and create an empty WAL.
    const isRefused = error.code === 'SERVER_START_REFUSED' || error.code === 'CONFIG_INVALID';
    const wasEmptied = error.message.endsWith('has already been bootstrapped');
    if (isRefused && (wasEmptied || !(this.hasJoined && this.hasWal))) return true;
    return this.hasFailingDisk && /^(WAL_IO|BACKEND_IO|FILE_)/.test(String(error.code));
  }

  #forget(): void {
    for (const connection of this.host.serving?.connections ?? []) connection.serverDied();
    this.host.close();
    this.host.time.clear();
    this.#process = undefined;
    this.#isEnding = false;
    this.#isPublished = false;
    this.isStopping = false;
    this.hasFailingDisk = false;
  }

  #logger(): Logger {
    const { trace } = this.#ports.network;
    const line = (message: string): void => trace.note(`${this.name} ${message}`);
    const silent = (): void => undefined;
    // The run must fail at a bug that a member would survive.
    const contained: Logger['contained'] = (_scope, error) =>
      this.#ports.events.failed(`${this.name} contained an error`, error);
    return { debug: silent, info: line, warn: line, error: line, fatal: line, contained };
  }
}

function isRemoval(error: unknown): boolean {
  return error instanceof CodedError && error.code === 'SERVER_REMOVED';
}
