import { assert } from '../base/assert.ts';
import type { MemberId } from '../base/ids.ts';
import { type Entry, HardState, type Message, type Snapshot } from '../pb/index.ts';
import type { RaftState } from './raft-state.ts';
import type { ReadState } from './read-only-queue.ts';
import type { RoleName } from './role.ts';

/** The part of a member's state that need not survive a restart. */
export interface SoftState {
  readonly role: RoleName;
  /** The leader of the current term, 0 when none is known. */
  readonly leader: MemberId;
}

/**
 * The work that the caller must do, in this order: persist -> send -> apply -> advance.
 *
 * 1. **Persist** `snapshot`, then `entries`, then `hardState`. An entry overwrites the stored entry
 *    at its index and discards all later ones. With `mustSync`, the write must be synced.
 * 2. **Send** `messages` at once, before or during the write. Send `messagesAfterPersist` when this
 *    Ready *and all earlier ones* are persisted, even if this one has nothing to write.
 * 3. **Apply** `committedEntries` in order, at any time. Call `applyConfChange` for each one that is
 *    not a normal entry. With `aheadBytesMax`, normal entries may be unpersisted: their effects must
 *    not become durable until `persistedIndex` reaches them.
 * 4. **Advance**: call `persisted(number)` after the sync, and `applied(index)` after applying.
 *
 * A **snapshot** replaces the log and the state machine. It is persisted once a restart would
 * recover from it, which needs both its data and its WAL record. Drop all committed entries that
 * are not applied yet, and apply nothing until the snapshot is installed. Then, after `persisted`,
 * call `applied(snapshot.metadata.index)`. Installing may take long: keep taking Readys and sending
 * their `messages`, but queue their writes after the snapshot's.
 *
 * Readys may overlap: the next one may be taken while this one is being written, and nothing is
 * returned twice. Writes must reach the disk in the order of `number`. The caller owns the arrays.
 * Entries, messages and their bytes are shared with the log, and must not be modified.
 */
export interface Ready {
  /** Sequence number, starting at 1 for each Raft instance. */
  readonly number: number;
  /** Present if it changed since the previous Ready. */
  readonly hardState: HardState | undefined;
  /** False if only the commit index changed, which can be relearned after a crash. */
  readonly mustSync: boolean;
  /** A snapshot from the leader, to be installed. Its data is that of the MsgSnap. */
  readonly snapshot: Snapshot | undefined;
  readonly entries: readonly Entry[];
  readonly messages: readonly Message[];
  readonly messagesAfterPersist: readonly Message[];
  /** May end before the commit index, at an entry that has to be persisted first. */
  readonly committedEntries: readonly Entry[];
  readonly readStates: readonly ReadState[];
  /** Present if it changed since the previous Ready. */
  readonly softState: SoftState | undefined;
}

/** The parts of a {@link Ready} that do not depend on its write. */
export type VolatileReady = Pick<
  Ready,
  'messages' | 'committedEntries' | 'readStates' | 'softState'
>;

/** The last message of each type to each member. Others would pile up while a write hangs. */
export function newestMessages(messages: readonly Message[]): Message[] {
  return messages.filter(
    ({ type, to }, at) => at === messages.findLastIndex((m) => m.type === type && m.to === to),
  );
}

/** Builds Readys from a RaftState, and tracks which of them are persisted. */
export class ReadyBuilder {
  readonly #state: RaftState;
  #number = 0;
  #hardState: HardState;
  #softState: SoftState;
  /** Number of the Ready that contains the latest change of term or vote. */
  #termOrVoteReadyNumber = 0;

  /** `onDisk` is the HardState as recovered. */
  constructor(state: RaftState, onDisk: HardState) {
    this.#state = state;
    this.#hardState = onDisk;
    this.#softState = { role: 'follower', leader: 0n };
  }

  get hasReady(): boolean {
    const state = this.#state;
    return (
      state.log.hasUnsaved ||
      state.log.hasApplicable ||
      state.messages.length > 0 ||
      state.messagesAfterPersist.length > 0 ||
      state.readStates.length > 0 ||
      this.#hardStateChanged ||
      this.#softStateChanged
    );
  }

  take(): Ready {
    const state = this.#state;
    const number = ++this.#number;
    const termOrVoteChanged = this.#termOrVoteChanged;
    const hardState = this.#takeHardState(number);
    const entries = state.log.takeUnsaved(number);
    const { messages, messagesAfterPersist, readStates, snapshot } = state;
    state.snapshot = undefined;
    state.messages = [];
    state.messagesAfterPersist = [];
    state.readStates = [];
    return {
      number,
      hardState,
      mustSync: termOrVoteChanged || entries.length > 0 || snapshot !== undefined,
      snapshot,
      entries,
      messages,
      messagesAfterPersist,
      committedEntries: state.log.takeApplicable(state.options.readyBytesMax),
      readStates,
      softState: this.#takeSoftState(),
    };
  }

  takeVolatile(): VolatileReady {
    const state = this.#state;
    state.messagesAfterPersist = newestMessages(state.messagesAfterPersist);
    return {
      messages: state.messages.splice(0),
      committedEntries: state.log.takeApplicable(state.options.readyBytesMax),
      readStates: state.readStates.splice(0),
      softState: this.#takeSoftState(),
    };
  }

  /** Records that all Readys up to `number` are persisted. */
  persisted(number: number): void {
    assert(number <= this.#number, 'a persisted Ready must have been returned before');
    const state = this.#state;
    state.log.persistedTo(number);
    if (number >= this.#termOrVoteReadyNumber) {
      state.durable = { term: this.#hardState.term, vote: this.#hardState.vote };
    }
  }

  get #termOrVoteChanged(): boolean {
    const { term, vote } = this.#state;
    return term !== this.#hardState.term || vote !== this.#hardState.vote;
  }

  get #hardStateChanged(): boolean {
    return this.#termOrVoteChanged || this.#state.log.commit !== this.#hardState.commit;
  }

  get #softStateChanged(): boolean {
    const { role, leader } = this.#state;
    return role.name !== this.#softState.role || leader !== this.#softState.leader;
  }

  #takeHardState(number: number): HardState | undefined {
    if (!this.#hardStateChanged) return undefined;
    if (this.#termOrVoteChanged) this.#termOrVoteReadyNumber = number;
    const { term, vote, log } = this.#state;
    this.#hardState = HardState.create({ term, vote, commit: log.commit });
    return this.#hardState;
  }

  #takeSoftState(): SoftState | undefined {
    if (!this.#softStateChanged) return undefined;
    this.#softState = { role: this.#state.role.name, leader: this.#state.leader };
    return this.#softState;
  }
}
