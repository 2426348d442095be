/**
 * Checks that no request is applied twice, and that each repeated proposal meets the conditions of
 * decision 0025. A repetition without proof fails the run even if the first copy happens to be lost.
 */
import assert from 'node:assert/strict';
import { latin1 } from '../../../src/base/bytes.ts';
import type { Term } from '../../../src/base/ids.ts';
import { decodeEntry } from '../../../src/member/apply/entry-data.ts';
import type { LoggedRequest } from '../../../src/member/apply/requests.ts';
import type { Member } from '../../../src/member/runtime/member.ts';
import { Waiters } from '../../../src/member/runtime/writes/waiters.ts';
import type { Write } from '../../../src/member/runtime/writes/write.ts';
import { MessageType } from '../../../src/pb/index.ts';
import { type ProposeOutcome, Raft } from '../../../src/raft/index.ts';
import { isFreshValue } from '../clients/workload-state.ts';
import { Figures } from './figures.ts';
import type { SimMachine } from './sim-machine.ts';

/** Every write that a member has admitted, by the entry data that it gives to raft. */
const WRITES = new WeakMap<Uint8Array, Write>();
const add = Reflect.get(Waiters.prototype, 'add') as Waiters<Write>['add'];
Waiters.prototype.add = function (write: Write) {
  if (write.data !== undefined) WRITES.set(write.data, write);
  add.call(this, write);
};

export class ProposalMonitor {
  readonly figures: Figures = new Figures();
  readonly #failed: (text: string) => void;
  /** By request ID: the term to which the latest copy is bound, or 0. */
  readonly #terms = new Map<bigint, Term>();
  /** The latest request ID of each put: connection threads repeat a put under a new ID. */
  readonly #idsByContent = new Map<string, bigint>();
  /** Request IDs, and the contents of puts. */
  readonly #applied = new Set<bigint | string>();

  constructor(failed: (text: string) => void) {
    this.#failed = failed;
  }

  observe(machine: SimMachine, member: Member): void {
    const raft = member.raft.status;
    assert(raft instanceof Raft);
    const propose = raft.propose.bind(raft);
    raft.propose = (payloads, isBound) => {
      const outcome = propose(payloads, isBound);
      for (const data of payloads) this.#checkProposal(machine, raft, data, outcome);
      return outcome;
    };
    const proposeConfChange = raft.proposeConfChange.bind(raft);
    raft.proposeConfChange = (change, isBound) => {
      const outcome = proposeConfChange(change, isBound);
      if (outcome.kind === 'dropped') return outcome;
      const violation = this.#terms.has(change.id)
        ? this.#missingProof(change.id, raft)
        : undefined;
      if (violation !== undefined)
        this.#failed(`${machine.name} repeats a membership change ${violation}`);
      this.#terms.set(change.id, outcome.term);
      this.figures.add('proposals of membership changes', 1);
      return outcome;
    };
    const step = raft.step.bind(raft);
    raft.step = (message) => {
      const { type, term } = message;
      if (type === MessageType.MsgProp && term !== 0 && term < raft.term)
        this.figures.add('proposals that arrived after their term', 1);
      step(message);
    };
  }

  /** To be called once for each entry with a request, when the first member applies it. */
  applied(id: bigint, term: Term, logged?: LoggedRequest): void {
    // The entries of a bootstrap have no ID.
    if (id === 0n) return;
    for (const key of [id, logged && contentOf(logged)]) {
      if (key === undefined) continue;
      if (this.#applied.has(key)) this.#failed(`request ${key} is applied twice`);
      this.#applied.add(key);
    }
    const bound = this.#terms.get(id) ?? 0;
    if (bound !== 0 && bound !== term)
      this.#failed(`request ${id} is bound to term ${bound}, and committed in term ${term}`);
  }

  #checkProposal(machine: SimMachine, raft: Raft, data: Uint8Array, outcome: ProposeOutcome): void {
    if (outcome.kind === 'dropped') return;
    const logged = decodeEntry(data);
    if (logged === undefined) return;
    const { id, kind } = logged;
    const isForwardedBound = outcome.kind === 'forwarded' && outcome.term !== 0;
    if (isForwardedBound && machine.host.transport?.supportsFailover(outcome.to) === false)
      this.#failed(`${machine.name} binds a ${kind} for a peer that has not announced the feature`);
    const content = contentOf(logged);
    const previous = this.#idsByContent.get(content ?? '') ?? id;
    if (this.#terms.has(previous)) {
      this.figures.add(`proposals repeated${previous === id ? '' : ' by a thread'}`, 1);
      const violation =
        this.#missingProof(previous, raft) ??
        lateOnThread(machine, logged, previous) ??
        missingCall(WRITES.get(data));
      if (violation !== undefined) this.#failed(`${machine.name} repeats a ${kind} ${violation}`);
    }
    this.#terms.set(id, outcome.term);
    if (content !== undefined) this.#idsByContent.set(content, id);
  }

  #missingProof(id: bigint, raft: Raft): string | undefined {
    const bound = this.#terms.get(id) ?? 0;
    if (this.#applied.has(id)) return 'that is already applied';
    if (bound === 0) return 'that was not bound to a term';
    // While a snapshot is being installed, the log no longer has the applied entry.
    const appliedTerm = raft.termOf(raft.appliedIndex) ?? raft.term;
    return appliedTerm > bound ? undefined : `of term ${bound} before applying a later term`;
  }
}

/** A thread repeats a put under a new request ID. */
function lateOnThread(
  { process }: SimMachine,
  { id, kind, request }: LoggedRequest,
  previous: bigint,
): string | undefined {
  const isLate =
    id !== previous &&
    kind === 'put' &&
    process.threads?.latePuts.has(latin1(request.value)) === true;
  return isLate ? 'whose call was over on its thread' : undefined;
}

function missingCall(write: Write | undefined): string | undefined {
  if (write?.call === undefined) return 'that no client has requested';
  if (write.call.cancelled) return 'whose call is cancelled';
  return write.call.timeoutMs === 0 || write.state === 'done' ? 'after its deadline' : undefined;
}

/** Identifies a put whose value no other request writes. */
function contentOf({ kind, request }: LoggedRequest): string | undefined {
  if (kind !== 'put') return undefined;
  const value = latin1(request.value);
  return isFreshValue(value) ? `${latin1(request.key)}=${value}` : undefined;
}
