/**
 * Replaces the diverged backend of a follower whose raft log is intact. etcd has no equivalent.
 *
 * 1. The follower pauses applying (`expect`), so that it cannot pass the snapshot's index.
 * 2. The leader sends a MsgSnap at its applied index, which raft did not ask for (`send`).
 * 3. The follower applies entries up to exactly that index, then swaps the backend (`check`).
 *
 * The applied index is the same before and after the swap, so raft is not involved and the member
 * keeps voting and acknowledging entries. The swap waits until the WAL has synced that index, so
 * no crash can leave the backend ahead of the WAL.
 */
import type { LogIndex, MemberId } from '../../../base/ids.ts';
import { Message, MessageType, Snapshot } from '../../../pb/index.ts';
import type { MemberNodePorts } from './ports.ts';

type StateResyncPorts = Pick<MemberNodePorts, 'raft' | 'transport' | 'states' | 'entries'> & {
  readonly wake: () => void;
};

/**
 * `awaiting`: applying is paused until the snapshot arrives. `nearing`: it has arrived, and entries
 * are applied up to its index. `installing`: the backend is being swapped.
 */
type Phase =
  | { readonly name: 'idle' | 'installing' }
  | { readonly name: 'awaiting'; readonly leader: MemberId }
  | { readonly name: 'nearing'; readonly target: Snapshot };

export class StateResync {
  /** The highest index that the Ready loop may apply; 0 pauses applying. */
  lastAllowed: LogIndex = Infinity;
  readonly #ports: StateResyncPorts;
  /** On the leader: the followers to which a resync snapshot is in flight. */
  readonly #sendingTo = new Set<MemberId>();
  #phase: Phase = { name: 'idle' };

  constructor(ports: StateResyncPorts) {
    this.#ports = ports;
  }

  /** Whether the snapshot has been received, but is not installed yet. */
  get hasArrived(): boolean {
    return this.#phase.name === 'nearing' || this.#phase.name === 'installing';
  }

  /** On the leader: sends a snapshot to the follower `to`, unless one is already in flight. */
  send(to: MemberId): void {
    const { raft, transport } = this.#ports;
    const progress = raft.progressOf(to);
    if (progress === undefined || progress.state === 'snapshot' || this.#sendingTo.has(to)) return;
    const { id: from, term, appliedIndex: index, confState } = raft;
    const snapshot = Snapshot.create({ metadata: { index, term, confState } });
    this.#sendingTo.add(to);
    transport.send([Message.create({ type: MessageType.MsgSnap, from, to, term, snapshot })]);
  }

  /** On the leader: to be called when a snapshot transfer to `to` has completed or failed. */
  sent(to: MemberId): void {
    this.#sendingTo.delete(to);
  }

  /** Pauses applying until a snapshot from `leader` arrives, or {@link cancel} is called. */
  expect(leader: MemberId): void {
    this.#enter({ name: 'awaiting', leader }, 0);
  }

  /** Resumes applying if the snapshot has not arrived; otherwise has no effect. */
  cancel(): void {
    if (this.#phase.name === 'awaiting') this.#enter({ name: 'idle' }, Infinity);
  }

  /** To be called with every MsgSnap whose database is on disk. Ignores an unexpected one. */
  received({ from, snapshot }: Message): void {
    const phase = this.#phase;
    if (phase.name !== 'awaiting' || from !== phase.leader || snapshot === undefined) return;
    this.#enter({ name: 'nearing', target: snapshot }, snapshot.metadata.index);
  }

  /** Starts the swap once the snapshot's index is applied. To be called after each apply slice. */
  check(): void {
    if (this.#phase.name !== 'nearing') return;
    const { raft, states, entries } = this.#ports;
    const { target } = this.#phase;
    const { index } = target.metadata;
    const end = (): void => this.#enter({ name: 'idle' }, Infinity);
    // Abort if raft is installing a snapshot itself, or if this one is stale or its file is gone.
    if (raft.isInstalling || raft.appliedIndex > index || states?.has(index) !== true) return end();
    // An entry that began before applying was paused may still advance the applied index.
    if (raft.appliedIndex < index || !entries().hasRoom) return;
    if (raft.persistedIndex < index) return;
    this.#phase = { name: 'installing' };
    states.install(target, end);
  }

  #enter(phase: Phase, lastAllowed: LogIndex): void {
    this.#phase = phase;
    this.lastAllowed = lastAllowed;
    this.#ports.wake();
  }
}
