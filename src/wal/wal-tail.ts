import type { LogIndex } from '../base/ids.ts';
import { HardState } from '../pb/index.ts';
import type { WalPosition } from './wal-position.ts';

const NUMBERS = 12;
const VOTE_AT = NUMBERS * Float64Array.BYTES_PER_ELEMENT;

/** Size of the memory that holds a tail. */
export const TAIL_BYTES: number = VOTE_AT + BigUint64Array.BYTES_PER_ELEMENT;

/**
 * Where a log ends, and how much of it is sure to be found after a restart. The numbers are stored in memory
 * that two threads can share: either may append then, one at a time, as long as each has heard that the
 * other one is done.
 */
export class WalTail {
  readonly #numbers: Float64Array;
  readonly #vote: BigUint64Array;

  constructor(memory: ArrayBuffer | SharedArrayBuffer) {
    this.#numbers = new Float64Array(memory, 0, NUMBERS);
    this.#vote = new BigUint64Array(memory, VOTE_AT, 1);
  }

  /** Goes on where `createWal` or `openWal` has left off: all of that is on disk. */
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
    this.appendBytes = 0;
  }

  /** Number of the segment that is appended to. */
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

  /** Byte offset in the segment at which the next record goes. */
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

  /** The newest one that was written. */
  get hardState(): HardState {
    const [term, commit] = [this.#numbers[5] as number, this.#numbers[6] as number];
    return HardState.create({ term, commit, vote: this.#vote[0] as bigint });
  }

  set hardState({ term, commit, vote }: HardState) {
    this.#numbers[5] = term;
    this.#numbers[6] = commit;
    this.#vote[0] = vote;
  }

  /** Commit index that a restart is sure to find. Invariant: syncedCommit <= hardState.commit. */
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

  /** Snapshot that a restart may have to begin with. Invariant: startIndex <= syncedCommit. */
  get startIndex(): LogIndex {
    return this.#numbers[9] as number;
  }

  set startIndex(index: LogIndex) {
    this.#numbers[9] = index;
  }

  /** Whether all that was written is on disk. */
  get isSynced(): boolean {
    return this.#numbers[10] === 1;
  }

  set isSynced(isSynced: boolean) {
    this.#numbers[10] = isSynced ? 1 : 0;
  }

  /** Bytes of an append, as a mean of the last ones. */
  get appendBytes(): number {
    return this.#numbers[11] as number;
  }

  set appendBytes(bytes: number) {
    this.#numbers[11] = bytes;
  }
}
