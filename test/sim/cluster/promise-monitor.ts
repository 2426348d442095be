/**
 * Holds what members tell one another against what is on their disks: a vote, or the answer to an
 * append, must not speak of anything that a power loss could still take back. And what a log has
 * once said to be on disk, the next life has to find there. A backend must never hold an entry that
 * the synced WAL lacks.
 */

import { readU64Be } from '../../../src/base/bytes.ts';
import type { LogIndex, MemberId, Term } from '../../../src/base/ids.ts';
import { Bucket } from '../../../src/base/ports/backend.ts';
import type { OpenedStorage } from '../../../src/member/data-dir/open-storage.ts';
import { MetaKey } from '../../../src/mvcc/backend/meta.ts';
import { Entry, HardState, type Message, MessageType, Snapshot } from '../../../src/pb/index.ts';
import { NO_MEMBER } from '../../../src/raft/index.ts';
import { visitBatch } from '../../../src/wal/batch.ts';
import type { LogCommand, WalBatch } from '../../../src/wal/index.ts';
import { RecordType } from '../../../src/wal/record.ts';
import type { SimMachine } from './sim-machine.ts';

/** What is on a disk for sure. */
interface Durable {
  term: Term;
  vote: MemberId;
  lastIndex: LogIndex;
  /** The terms of the entries, by index. Those after `lastIndex` are void. */
  readonly terms: Map<LogIndex, Term>;
  snapshotIndex: LogIndex;
  checkedCalls?: number;
  /** End of a write in flight that replaces a conflicting tail with a shorter one. */
  truncatedTo?: LogIndex | undefined;
}

export class PromiseMonitor {
  readonly #failed: (text: string) => void;
  readonly #members = new Set<bigint>();
  readonly #durable = new Map<SimMachine, Durable>();

  constructor(failed: (text: string) => void) {
    this.#failed = failed;
  }

  /** A member goes on from what was `opened`. */
  started(machine: SimMachine, { member, hardState, entries, snapshot }: OpenedStorage): void {
    const { term, vote } = hardState;
    const lastIndex = entries.at(-1)?.index ?? snapshot.index;
    const terms = new Map(entries.map((entry) => [entry.index, entry.term]));
    const found = { term, vote, lastIndex, terms, snapshotIndex: snapshot.index };
    // A machine whose disk was wiped may come back as another member, which has promised nothing.
    const before = this.#members.has(member) ? this.#durable.get(machine) : undefined;
    this.#members.add(member);
    if (before !== undefined && !isKept(before, found)) {
      const text = `${machine.name} finds ${held(found)}, its disk had ${held(before)}`;
      this.#failed(`durable: ${text}`);
    }
    this.#durable.set(machine, found);
  }

  /** A batch is on its way to the log. */
  appended(machine: SimMachine, { lastIndex }: WalBatch): void {
    const durable = this.#durable.get(machine);
    if (durable !== undefined && lastIndex > 0 && lastIndex < durable.lastIndex)
      durable.truncatedTo ??= lastIndex;
  }

  /** The member is about to hear that `command` is done. */
  logged(machine: SimMachine, command: LogCommand): void {
    const durable = this.#durable.get(machine);
    if (durable === undefined) return;
    if (command.kind === 'snapshot')
      durable.snapshotIndex = Snapshot.decode(command.bytes).metadata.index;
    if (command.kind !== 'append') return;
    const { batch } = command;
    if (batch.lastIndex > 0) durable.lastIndex = batch.lastIndex;
    if (batch.lastIndex === durable.truncatedTo) durable.truncatedTo = undefined;
    visitBatch(batch, (type, data) => {
      if (type === RecordType.entry) {
        const { index, term } = Entry.decode(data);
        durable.terms.set(index, term);
      }
      if (type !== RecordType.state) return;
      const { term, vote, commit } = HardState.decode(data);
      durable.term = term;
      durable.vote = vote;
      // Of a leader's snapshot no entries come, but what is committed goes up to it.
      durable.lastIndex = Math.max(durable.lastIndex, commit);
    });
  }

  /** To be called after every step (NODE-I1). */
  checkBackends(): void {
    for (const [machine, durable] of this.#durable) {
      if (machine.member === undefined || machine.isForeign || machine.isStopping) continue;
      // Each commit counts as a disk call.
      if (machine.disks.files.calls === durable.checkedCalls) continue;
      durable.checkedCalls = machine.disks.files.calls;
      const { backend } = machine.process;
      const counter = (key: Uint8Array): number =>
        readU64Be(backend.getSync(Bucket.meta, key) ?? new Uint8Array(8), 0);
      const [index, term] = [counter(MetaKey.consistentIndex), counter(MetaKey.term)];
      const isLogged = index <= durable.snapshotIndex || durable.terms.get(index) === term;
      if (isLogged && index <= durable.lastIndex) continue;
      const text = `${machine.name} has committed ${index}/${term} to its backend`;
      this.#failed(`ahead of the WAL: ${text}, but its disk has ${held(durable)}`);
    }
  }

  sends(machine: SimMachine, messages: readonly Message[]): void {
    const durable = this.#durable.get(machine);
    if (durable === undefined) return;
    for (const message of messages) {
      if (isCovered(message, durable, machine.member?.raft.committedIndex ?? 0)) continue;
      const { type, index, term, to } = message;
      const said = `${type} to ${to} in term ${term} up to ${index}`;
      this.#failed(`promise: ${machine.name} says ${said}, but its disk has ${held(durable)}`);
    }
  }
}

function held({ term, vote, lastIndex }: Durable): string {
  return `term ${term}, vote ${vote}, entries up to ${lastIndex}`;
}

/** Within a term no vote changes, and no log gets shorter; a write under way may have brought more. */
function isKept(before: Durable, found: Durable): boolean {
  if (found.term !== before.term) return found.term > before.term;
  const isVoteKept = before.vote === NO_MEMBER || found.vote === before.vote;
  return isVoteKept && found.lastIndex >= (before.truncatedTo ?? before.lastIndex);
}

function isCovered(
  message: Message,
  { term, vote, lastIndex }: Durable,
  commit: LogIndex,
): boolean {
  if (message.reject) return true;
  switch (message.type) {
    case MessageType.MsgVoteResp:
      return term > message.term || (term === message.term && vote === message.to);
    case MessageType.MsgAppResp:
      // Until the term is on disk, an earlier leader can replace any entry that is not committed.
      if (message.term > term && message.index > commit) return false;
      // A leader of a later term may have replaced the entries before the answer left. Then they
      // were never on a majority: one of it would have had to vote for that leader.
      return message.index <= lastIndex || message.term < term;
    default:
      return true;
  }
}
