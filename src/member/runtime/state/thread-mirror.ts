/** Shares the member's status and rows with connection threads, for admission checks and reads. */
import type { ClusterId, MemberId, Term } from '../../../base/ids.ts';
import { type SharedRowsMemory, SharedRowsWriter } from '../../../mvcc/index.ts';
import { NO_MEMBER } from '../../../raft/index.ts';
import { isDataWrite } from '../../apply/requests.ts';
import type { MemberEvents } from '../member-events.ts';
import type { MemberView } from '../member-view.ts';

/** Each is one bit of the status word, in this order. The epoch takes the bits above them. */
const FLAGS = [
  'hasClusterVersion',
  'hasLeader',
  'hasV2Auth',
  'isAuthEnabled',
  'isLearner',
  'isRedirecting',
  'isRepairing',
  'isStopped',
  'limitsReads',
  'limitsWrites',
] as const;

type StatusFlags = Readonly<Record<(typeof FLAGS)[number], boolean>>;

/** The facts about a member on which the admission of a call depends. */
export interface MemberStatus extends StatusFlags {
  /**
   * Whether calls must wait for the first divergence check (DIVERGE-I3). Not in shared memory,
   * since connection threads start only after that check.
   */
  readonly awaitsComparison?: boolean;
  /** Whether the backend quota allows `cost` more bytes. */
  hasSpaceFor(cost: number): boolean;
}

/**
 * The status at one moment. A decision made on it is valid while `SharedStatus.load` returns it.
 */
export interface StatusSnapshot extends MemberStatus {
  /** See {@link ThreadMirror.epoch}. */
  readonly epoch: number;
}

/** Auth decisions are cached for at most a second, too short for the epoch to wrap around. */
const EPOCHS = 2 ** (31 - FLAGS.length);

export interface SharedMember {
  readonly clusterId: ClusterId;
  readonly memberId: MemberId;
  readonly rows: SharedRowsMemory;
  readonly status: SharedArrayBuffer;
}

/** The status in shared memory: flags and epoch in one word, so that they are read together. */
export class SharedStatus {
  readonly #word: Int32Array;
  readonly #term: Float64Array;
  #loadedWord = 0;
  #loaded = snapshotOf(0);

  constructor(memory: SharedArrayBuffer) {
    this.#word = new Int32Array(memory, 0, 1);
    this.#term = new Float64Array(memory, 8, 1);
  }

  get term(): Term {
    return this.#term[0] as number;
  }

  /** Returns the same object for as long as the status is unchanged. */
  load(): StatusSnapshot {
    const word = Atomics.load(this.#word, 0);
    if (word !== this.#loadedWord) {
      this.#loadedWord = word;
      this.#loaded = snapshotOf(word);
    }
    return this.#loaded;
  }

  store(flags: StatusFlags, epoch: number, term: Term): void {
    const bits = FLAGS.reduce((all, flag, at) => (flags[flag] ? all | (1 << at) : all), 0);
    this.#term[0] = term;
    Atomics.store(this.#word, 0, (epoch << FLAGS.length) | bits);
  }
}

function snapshotOf(word: number): StatusSnapshot {
  const flags = Object.fromEntries(FLAGS.map((flag, at) => [flag, (word & (1 << at)) !== 0]));
  return { ...(flags as StatusFlags), epoch: word >>> FLAGS.length, hasSpaceFor: assumeSpace };
}

/** A connection thread does not know the backend's size. The main thread checks the quota again. */
function assumeSpace(): boolean {
  return true;
}

const STOPPED: StatusFlags = { ...snapshotOf(0), isStopped: true };

/**
 * The main thread's side, where the status is read from the member itself. No memory is allocated
 * for rows before {@link open}.
 */
export class ThreadMirror implements MemberStatus {
  limitsReads = false;
  limitsWrites = false;
  isStopped = false;
  readonly #member: MemberView;
  readonly #memory = new SharedArrayBuffer(16);
  readonly #status = new SharedStatus(this.#memory);
  #rows: SharedRowsWriter | undefined;
  #epoch = 0;
  /** The auth revision of the current epoch; 0 while auth is disabled. */
  #authRevision = 0;

  constructor(member: MemberView, events: MemberEvents) {
    this.#member = member;
    for (const event of [
      events.roleChanged,
      events.termStarted,
      events.reconfigured,
      events.redirectionChanged,
    ])
      event.on(() => this.changed());
    events.servingChanged.on(() => this.changed());
    events.requestApplied.on((request) => {
      if (!isDataWrite(request)) this.changed();
    });
    events.stateReplaced.on(() => this.#replaced());
  }

  get awaitsComparison(): boolean {
    return !this.#member.divergence.isCompared && !this.isRepairing;
  }

  get hasClusterVersion(): boolean {
    return this.#member.cluster.version !== undefined;
  }

  get hasLeader(): boolean {
    return this.#member.raft.leader !== NO_MEMBER;
  }

  get hasV2Auth(): boolean {
    return this.#member.v2Protection.isActive;
  }

  get isAuthEnabled(): boolean {
    return this.#member.auth.isEnabled;
  }

  /** A promoted member serves as a learner until it has passed the check of a new voter. */
  get isLearner(): boolean {
    return this.#member.cluster.isLearner || this.#member.etcdPeers.awaitsVoterCheck;
  }

  get isRedirecting(): boolean {
    return this.#member.redirection.cause !== undefined;
  }

  get isRepairing(): boolean {
    return this.#member.health.stateCondition.rejectsClients;
  }

  hasSpaceFor(cost: number): boolean {
    return this.#member.quota.hasRoomFor(cost);
  }

  /**
   * Changes whenever a cached decision about a caller may have become wrong. The auth revision is
   * not enough: it stays the same when auth is enabled and when the JWT keys are reloaded, and a
   * snapshot that repairs this member can bring other users under the same revision.
   */
  get epoch(): number {
    return this.#epoch;
  }

  /** Returns the shared memory for a thread. The first call allocates the ring buffer of rows. */
  open(ringBytes: number): SharedMember {
    if (this.#rows === undefined) {
      this.#rows = new SharedRowsWriter(ringBytes, this.#member.clock);
      this.#replaced();
    }
    const { id: clusterId, localId: memberId } = this.#member.cluster;
    return { clusterId, memberId, rows: this.#rows.memory, status: this.#memory };
  }

  /** Must be called when a flag, the term or auth has changed, before that is acknowledged. */
  changed(): void {
    const { auth, raft } = this.#member;
    const authRevision = auth.isEnabled ? auth.revision : 0;
    if (authRevision !== this.#authRevision) this.#nextEpoch();
    this.#authRevision = authRevision;
    this.#status.store(this, this.#epoch, raft.term);
  }

  #replaced(): void {
    // Fast paths are closed during the swap, or rows of one state could be served under the
    // permissions of the other.
    this.#status.store(STOPPED, this.#epoch, this.#member.raft.term);
    if (this.#rows !== undefined) this.#member.store.shareRows(this.#rows);
    this.#nextEpoch();
    this.changed();
  }

  /** Must be called when settings were loaded: rate limits, and with them the JWT keys. */
  reloaded(rates: Pick<StatusFlags, 'limitsReads' | 'limitsWrites'>): void {
    this.limitsReads = rates.limitsReads;
    this.limitsWrites = rates.limitsWrites;
    this.#nextEpoch();
    this.changed();
  }

  stop(): void {
    this.isStopped = true;
    this.changed();
  }

  #nextEpoch(): void {
    this.#epoch = (this.#epoch + 1) % EPOCHS;
  }
}
