/**
 * Replaces the state of a follower whose log is fine. The leader sends a snapshot that raft has not asked
 * for. The follower applies nothing until it is there, then applies up to its last entry, and exchanges the
 * states at that very place: so raft never learns of it, and the log holds the state's end at any crash.
 */
import type { LogIndex, MemberId } from '../../../base/ids.ts';
import { Message, MessageType, Snapshot, type SnapshotMetadata } from '../../../pb/index.ts';
import type { MemberNodePorts } from './ports.ts';

type StateResyncPorts = Pick<MemberNodePorts, 'raft' | 'transport' | 'states'> & {
  readonly wake: () => void;
};

type Phase =
  | { readonly name: 'idle' | 'installing' }
  | { readonly name: 'awaiting'; readonly leader: MemberId }
  | { readonly name: 'nearing'; readonly place: SnapshotMetadata };

export class StateResync {
  /** No entry behind this one may be applied. */
  lastAllowed: LogIndex = Infinity;
  readonly #ports: StateResyncPorts;
  readonly #sendingTo = new Set<MemberId>();
  #phase: Phase = { name: 'idle' };

  constructor(ports: StateResyncPorts) {
    this.#ports = ports;
  }

  /** Whether the snapshot has come, and is not in place yet. */
  get hasArrived(): boolean {
    return this.#phase.name === 'nearing' || this.#phase.name === 'installing';
  }

  /** Sends the state to a member, as leader, unless one is on its way there. */
  send(to: MemberId): void {
    const { raft, transport } = this.#ports;
    const progress = raft.progressOf(to);
    if (progress === undefined || progress.state === 'snapshot' || this.#sendingTo.has(to)) return;
    const { id: from, term, appliedIndex: index, confState } = raft;
    const snapshot = Snapshot.create({ metadata: { index, term, confState } });
    this.#sendingTo.add(to);
    transport.send([Message.create({ type: MessageType.MsgSnap, from, to, term, snapshot })]);
  }

  sent(to: MemberId): void {
    this.#sendingTo.delete(to);
  }

  /** Stops applying until a snapshot of `leader` has come, or {@link giveUp} is called. */
  expect(leader: MemberId): void {
    this.#enter({ name: 'awaiting', leader }, 0);
  }

  giveUp(): void {
    if (this.#phase.name === 'awaiting') this.#enter({ name: 'idle' }, Infinity);
  }

  /** To be called with each snapshot message whose database is here. */
  received({ from, snapshot }: Message): void {
    const phase = this.#phase;
    if (phase.name !== 'awaiting' || from !== phase.leader || snapshot === undefined) return;
    this.#enter({ name: 'nearing', place: snapshot.metadata }, snapshot.metadata.index);
  }

  /** To be called after each slice of applying. */
  look(): void {
    if (this.#phase.name !== 'nearing') return;
    const { raft, states } = this.#ports;
    const { place } = this.#phase;
    const end = (): void => this.#enter({ name: 'idle' }, Infinity);
    // Raft has use for a snapshot itself, or this one is older than the state.
    if (raft.isInstalling || raft.appliedIndex > place.index || states?.has(place.index) !== true)
      return end();
    if (raft.appliedIndex < place.index) return;
    this.#phase = { name: 'installing' };
    states.install(place, end);
  }

  #enter(phase: Phase, lastAllowed: LogIndex): void {
    this.#phase = phase;
    this.lastAllowed = lastAllowed;
    this.#ports.wake();
  }
}
