/**
 * One member as a process of a simulated machine: opened and started on its disks, used through its
 * services, driven by the tasks of its time. It ends when its machine says so: then nothing of it
 * runs any more.
 */

import { defined } from '../../src/base/assert.ts';
import type { Backend } from '../../src/base/ports/backend.ts';
import type { Logger } from '../../src/base/ports/logger.ts';
import type { Random } from '../../src/base/ports/random.ts';
import type { ServiceTable } from '../../src/grpc/index.ts';
import { type Limits } from '../../src/member/api/limits/limits.ts';
import { OpenCalls } from '../../src/member/api/open-calls.ts';
import type { Redirector } from '../../src/member/api/redirect/redirector.ts';
import type { ServiceOptions } from '../../src/member/api/service-table.ts';
import { DatabaseFile } from '../../src/member/data-dir/database-file.ts';
import {
  type OpenedStorage,
  openStorage,
  type StorageOptions,
} from '../../src/member/data-dir/open-storage.ts';
import { Member } from '../../src/member/runtime/member.ts';
import type { MemberOptions, MemberPorts } from '../../src/member/runtime/member-options.ts';
import type { ReadyState } from '../../src/member/state-transfer/ports.ts';
import { writeBackend } from '../../src/server/disk-backend/database-writer.ts';
import { PackedBackend } from '../../src/server/disk-backend/rows/packed-backend.ts';
import { type LogCommand, LogSession, type LogWriter, type WalBatch } from '../../src/wal/index.ts';
import { simServices } from '../support/server/sim-services.ts';
import { START_PORTS } from '../support/server/start-ports.ts';
import { stubMemberPorts } from '../support/server/stub-member-ports.ts';
import { HeldCommits } from './held-commits.ts';
import type { MemoryBackend } from './memory-backend.ts';
import { LifeTime, type ProcessTime } from './process-time.ts';
import type { SimDisks } from './sim-disks.ts';
import { SimLogWriter } from './sim-log-writer.ts';
import { delayed, memoryPartOf } from './sim-row-files.ts';
import { SimThreads } from './sim-threads.ts';

const DATA_DIR = '/data';
const BACKEND_DIR = `${DATA_DIR}/member/kv`;
const READ_POLL_MS = 20;
const SLOW_READ_MS_MAX = 600;
export const SEGMENT_BYTES = 8192;

export interface MemberProcessPorts {
  readonly disks: SimDisks;
  readonly time: ProcessTime;
  readonly random: Random;
  readonly logger: Logger;
  /** Connection threads that all calls go through; none unless given. */
  readonly threads?: number | undefined;
  /** Asked of a member without data. */
  readonly identity: StorageOptions['identity'];
  /** The member cannot go on. Called once. */
  readonly fatal: (error: unknown) => void;
  /** The disks have no power any more; nothing is ever answered from here on. */
  readonly onPowerLoss: () => void;
  /** Sees what is to be appended to the log, as it comes. */
  readonly onAppend?: (batch: WalBatch) => void;
  /** Sees what the log has carried out, before the member hears of it. */
  readonly onLogged?: (command: LogCommand) => void;
}

/** What plugs a member into a cluster; without it, it is alone. */
export type ClusterPorts = Partial<
  Pick<
    MemberPorts,
    | 'provenance'
    | 'inspect'
    | 'connect'
    | 'others'
    | 'atLeader'
    | 'callPeer'
    | 'readAtPeer'
    | 'fetchPeerVersions'
    | 'remoteHashes'
    | 'snapshotStorage'
  >
>;

/** Writes what has to stand in a log before a member runs on it. */
export type BeginLog = (opened: OpenedStorage, log: LogWriter) => Promise<OpenedStorage>;

export interface ProcessOptions extends MemberOptions {
  /** The memory for watch backlogs; none unless given. */
  readonly backlogBytes?: number | undefined;
  /** Replaces some options of the gRPC services. */
  readonly services?: Partial<ServiceOptions>;
}

export class MemberProcess {
  threads: SimThreads | undefined;
  limits: Limits | undefined;
  /** How long each read of the backend takes. With Infinity, reads hang until it is lowered. */
  readMs = 0;
  /** The share of the other reads that are slow, so that writes and compactions overtake them. */
  slowReadPermille = 0;
  readonly #options: ProcessOptions;
  readonly #ports: MemberProcessPorts;
  readonly #time: LifeTime;
  readonly #calls = new OpenCalls();
  /** Of each backend that there has been, the member's last: a replaced one still has to end. */
  readonly #commits: HeldCommits[] = [];
  #current: Backend | undefined;
  #holdsCommits = false;
  #quotaBytes: number | undefined;
  #drawSyncMs: (() => number) | undefined;
  #log: SimLogWriter | undefined;
  #member: Member | undefined;
  #table: ServiceTable | undefined;
  #redirector: Redirector | undefined;

  constructor(options: ProcessOptions, ports: MemberProcessPorts) {
    this.#options = options;
    this.#ports = ports;
    this.#time = new LifeTime(ports.time);
  }

  get member(): Member {
    return defined(this.#member, 'the member runs');
  }

  get isRunning(): boolean {
    return this.#member !== undefined;
  }

  get backend(): MemoryBackend {
    return defined(this.#commits.at(-1), 'the backend is open').backend;
  }

  /** When set, commits wait for `backend.showCommit` and `answerCommit`. */
  get holdsCommits(): boolean {
    return this.#holdsCommits;
  }

  set holdsCommits(holds: boolean) {
    this.#holdsCommits = holds;
    for (const commits of this.#commits) {
      commits.isPaused = holds;
      commits.plan();
    }
  }

  set isQuotaFull(isFull: boolean) {
    const { quota } = this.member;
    this.#quotaBytes ??= quota.bytes;
    quota.bytes = isFull ? 1 : this.#quotaBytes;
  }

  /** From now on, each sync of the WAL and of the backend takes a time within these bounds. */
  setSyncLatency(msMin: number, msMax: number, syncsPerCommit = 1): void {
    this.#drawSyncMs = () => msMin + ((msMax - msMin) * this.#ports.random.below(1000)) / 1000;
    for (const disk of [this.log, ...this.#commits]) disk.drawSyncMs = this.#drawSyncMs;
    for (const commits of this.#commits) commits.syncsPerCommit = syncsPerCommit;
  }

  get log(): SimLogWriter {
    return defined(this.#log, 'the log is open');
  }

  /** The methods as a transport sees them. */
  get services(): ServiceTable {
    return this.threads?.table ?? defined(this.#table, 'the member runs');
  }

  /** Calls that may go on for ever, and do still. */
  get calls(): OpenCalls {
    return this.#calls;
  }

  get redirector(): Redirector {
    return defined(this.#redirector, 'the member runs');
  }

  /** Opens the storage, as a start does first. */
  open(): Promise<OpenedStorage> {
    const { disks, logger, identity } = this.#ports;
    const states = disks.statesOf({ ...this.#ports, time: this.#time });
    return openStorage(
      { dataDir: DATA_DIR, walDir: undefined, segmentBytes: SEGMENT_BYTES, identity },
      {
        ...START_PORTS,
        files: disks.files,
        logger,
        openBackend: async (folder) => this.#held(await states.openBackend(folder)),
        stageBackend: async (folder) => this.#heldOnceAdopted(await states.stageBackend(folder)),
        keptStates: (folder) => {
          const kept = states.keptStates(folder);
          return { ...kept, open: async (index) => this.#heldOnceAdopted(await kept.open(index)) };
        },
      },
    );
  }

  /** Runs a member on opened storage, whose log `begin` begins; it may not serve yet. */
  async run(opened: OpenedStorage, begin: BeginLog, cluster: ClusterPorts): Promise<Member> {
    const { disks, random, logger, fatal, onPowerLoss, onAppend, onLogged } = this.#ports;
    const time = this.#time;
    const { position, snapshotDirectory } = opened;
    const session = new LogSession({
      files: disks.files,
      logger,
      position,
      snapshotDirectory,
      segmentBytes: SEGMENT_BYTES,
    });
    const sees = { onPowerLoss, onAppend, onDone: onLogged };
    const log = new SimLogWriter({ session, scheduler: time, random, ...sees });
    this.#log = log;
    const storage = await begin(opened, log);
    const common = { logger, clock: time, scheduler: time, random };
    const member = await Member.start(this.#options, storage, {
      ...common,
      ...stubMemberPorts(opened, time, this.#options.backlogBytes),
      ...cluster,
      ...(this.#options.writeDbIntervalMs > 0 && { databaseFile: this.#databaseFile(opened) }),
      etcdDbFiles: opened.etcdDbFiles,
      log,
      syncs: log.syncs,
      walFiles: delayed(disks.files.background, { time, random, onPowerLoss }),
      fatal,
    });
    this.#member = member;
    const { table, redirector, limits } = simServices(
      { member, scheduler: time, random, calls: this.#calls },
      { maxRequestBytes: this.#options.maxRequestBytes, ...this.#options.services },
    );
    this.#table = table;
    this.limits = limits;
    this.#redirector = redirector;
    const { threads = 0 } = this.#ports;
    if (threads > 0)
      this.threads = new SimThreads(threads, member, this.#table, { time, random, limits });
    return member;
  }

  #databaseFile({ snapshotDirectory }: OpenedStorage): DatabaseFile {
    const { disks, logger } = this.#ports;
    const disk = { files: disks.files.background, checkSpace: async () => undefined };
    return new DatabaseFile(snapshotDirectory, {
      files: disks.files,
      logger,
      writeState: (backend, { path, stop }) =>
        writeBackend(backend, { path, unsafeNoFsync: false }, stop, disk),
    });
  }

  /** A state beside the one that is open; its commits take time once it is the member's. */
  #heldOnceAdopted<State extends ReadyState>(staged: State): State {
    const adopt = async (): Promise<void> => {
      await staged.adopt();
      this.#held(staged.backend);
    };
    return { ...staged, adopt };
  }

  #held(backend: Backend): Backend {
    this.#current = backend;
    const { disks, random, onPowerLoss } = this.#ports;
    const scheduler = this.#time;
    const { files } = disks;
    const ports = { files, folder: BACKEND_DIR, scheduler, random, onPowerLoss };
    const commits = new HeldCommits(memoryPartOf(backend), ports);
    commits.backend.delayRead = () =>
      this.readMs > 0 ? this.#delayRead() : this.#delaySomeReads();
    commits.isPaused = this.#holdsCommits;
    commits.drawSyncMs = this.#drawSyncMs;
    this.#commits.push(commits);
    return backend;
  }

  #delaySomeReads(): Promise<void> | undefined {
    const { random } = this.#ports;
    if (this.slowReadPermille === 0 || random.below(1000) >= this.slowReadPermille)
      return undefined;
    return new Promise((resolve) => this.#time.after(random.below(SLOW_READ_MS_MAX), resolve));
  }

  async #delayRead(): Promise<void> {
    for (let ms = 0; ms < this.readMs; ms += READ_POLL_MS)
      await new Promise<void>((resolve) => this.#time.after(READ_POLL_MS, resolve));
  }

  checkInvariants(): void {
    if (this.#current instanceof PackedBackend) this.#current.checkInvariants();
    this.member.checkInvariants();
  }
}
