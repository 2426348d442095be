import type { LogIndex } from '../base/ids.ts';
import { HardState } from '../pb/index.ts';
import type { WalPosition } from './wal-position.ts';

const NUMBER_FIELDS = 12;
const VOTE_OFFSET = NUMBER_FIELDS * Float64Array.BYTES_PER_ELEMENT;

/** Size of the buffer that backs a WalTail. */
export const TAIL_BYTES: number = VOTE_OFFSET + BigUint64Array.BYTES_PER_ELEMENT;

/**
 * The write position of the WAL, and how much of it is durable. The fields can be stored in shared
 * memory, so that two threads can append. There is no lock: a thread may append only after it has
 * been notified that the other one has finished.
 */
export class WalTail {
  readonly #numbers: Float64Array;
  readonly #vote: BigUint64Array;

  constructor(memory: ArrayBuffer | SharedArrayBuffer) {
    this.#numbers = new Float64Array(memory, 0, NUMBER_FIELDS);
    this.#vote = new BigUint64Array(memory, VOTE_OFFSET, 1);
  }

  /** Initializes the tail from the result of `createWal` or `openWal`, all of which is durable. */
  begin({ segment, offset, crc, lastIndex, hardState, snapshotIndex }: WalPosition): void {
    this.sequence = segment.sequence;
    this.firstIndex = segment.firstIndex;
    this.offset = offset;
    this.crc = crc;
    this.lastIndex = lastIndex;
    this.hardState = hardState;
    this.syncedCommit = hardState.commit;
    this.snapshotIndex = snapshotIndex;
    this.startIndex = snapshotIndex;
    this.isSynced = true;
    this.meanAppendBytes = 0;
  }

  /** Sequence number of the last segment. */
  get sequence(): number {
    return this.#numbers[0] as number;
  }

  set sequence(sequence: number) {
    this.#numbers[0] = sequence;
  }

  /** Index of the first entry of that segment. */
  get firstIndex(): LogIndex {
    return this.#numbers[1] as number;
  }

  set firstIndex(index: LogIndex) {
    this.#numbers[1] = index;
  }

  /** Byte offset of the next record in that segment. */
  get offset(): number {
    return this.#numbers[2] as number;
  }

  set offset(offset: number) {
    this.#numbers[2] = offset;
  }

  /** CRC-32C of the data of all records so far. */
  get crc(): number {
    return this.#numbers[3] as number;
  }

  set crc(crc: number) {
    this.#numbers[3] = crc;
  }

  get lastIndex(): LogIndex {
    return this.#numbers[4] as number;
  }

  set lastIndex(index: LogIndex) {
    this.#numbers[4] = index;
  }

  /** The last hard state written. */
  get hardState(): HardState {
    const [term, commit] = [this.#numbers[5] as number, this.#numbers[6] as number];
    return HardState.create({ term, commit, vote: this.#vote[0] as bigint });
  }

  set hardState({ term, commit, vote }: HardState) {
    this.#numbers[5] = term;
    this.#numbers[6] = commit;
    this.#vote[0] = vote;
  }

  /** The last durable commit index. Invariant: syncedCommit <= hardState.commit. */
  get syncedCommit(): LogIndex {
    return this.#numbers[7] as number;
  }

  set syncedCommit(index: LogIndex) {
    this.#numbers[7] = index;
  }

  /** Index of the newest recorded snapshot. */
  get snapshotIndex(): LogIndex {
    return this.#numbers[8] as number;
  }

  set snapshotIndex(index: LogIndex) {
    this.#numbers[8] = index;
  }

  /**
   * Index of the newest snapshot that a restart is guaranteed to be able to use. Invariant:
   * startIndex <= syncedCommit.
   */
  get startIndex(): LogIndex {
    return this.#numbers[9] as number;
  }

  set startIndex(index: LogIndex) {
    this.#numbers[9] = index;
  }

  /** Whether everything written has been synced. */
  get isSynced(): boolean {
    return this.#numbers[10] === 1;
  }

  set isSynced(isSynced: boolean) {
    this.#numbers[10] = isSynced ? 1 : 0;
  }

  /** Moving average of the size of an append. */
  get meanAppendBytes(): number {
    return this.#numbers[11] as number;
  }

  set meanAppendBytes(bytes: number) {
    this.#numbers[11] = bytes;
  }
}
