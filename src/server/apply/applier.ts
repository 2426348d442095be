/**
 * Applies committed entries to the replicated state: the same effects on every member, whichever
 * member proposed them. A request that fails is applied too, as a failure; an
 * exception that leaves this file is a bug of ours and stops the member.
 */

import { assert } from '../../base/assert.ts';
import { EMPTY_BYTES } from '../../base/bytes.ts';
import type { CodedError } from '../../base/coded-error.ts';
import type { LogIndex, Term } from '../../base/ids.ts';
import type { Logger } from '../../base/ports/logger.ts';
import type { Steps } from '../../base/steps.ts';
import type { WriteBuffer } from '../../mvcc/index.ts';
import { type Entry, EntryType } from '../../pb/index.ts';
import { confChangeOf } from '../../raft/index.ts';
import { hexId } from '../cluster/member.ts';
import { applyConfChange, type ConfChangeTarget, memberChangeOf } from './conf-changes.ts';
import { confStateJson } from './conf-state-json.ts';
import { applyRequest } from './dispatch.ts';
import { decodeEntry } from './entry-data.ts';
import { decodedFrom } from './entry-errors.ts';
import type { ReplicatedState } from './replicated-state.ts';
import type { LoggedRequest, Outcome } from './requests.ts';
import { type SpaceCheck, spaceCost } from './space-cost.ts';

/** Calls by which the applier tells others of what it has applied. */
export interface ApplyEvents {
  /** Whether a caller on this member waits for the request. Only then is a full response built. */
  isAwaited(request: LoggedRequest): boolean;
  /**
   * A request has been applied, which began at `sinceMs` or later. `settled` then notifies the caller that
   * waits for it.
   */
  applied(request: LoggedRequest, outcome: Outcome, sinceMs: number): void;
  /** The outcome of a request that was applied, whichever member has proposed it. */
  settled(request: LoggedRequest, outcome: Outcome): void;
  /**
   * The request was applied, as everywhere, but this member had no room for it: it raises the
   * alarm, and a caller that waits on this member then gets a no-space error.
   */
  outgrown(request: LoggedRequest): void;
  /** A leader's first entry of its term is applied: all before it is, too. */
  termStarted(term: Term): void;
  /** The membership change `id` is applied, or refused because of `error`. */
  reconfigured(id: bigint, error: CodedError<string> | undefined): void;
  /** The cluster version has been set; `former` is the one before, undefined if there was none. */
  versionSet(former: string | undefined): void;
  /** This member has been removed from the cluster. */
  removed(): void;
}

export interface ApplierPorts {
  readonly state: ReplicatedState;
  readonly buffer: WriteBuffer;
  readonly raft: ConfChangeTarget;
  readonly quota: SpaceCheck;
  readonly events: ApplyEvents;
  readonly logger: Logger;
}

/** A request, and what held before it was applied. */
interface BegunRequest {
  readonly request: LoggedRequest;
  readonly entry: Entry;
  readonly nowMs: number;
  readonly hasRoom: boolean;
  readonly version: string | undefined;
}

export class Applier {
  readonly #ports: ApplierPorts;

  constructor(ports: ApplierPorts) {
    this.#ports = ports;
  }

  /** Index of the last applied entry. */
  get appliedIndex(): LogIndex {
    return this.#ports.buffer.appliedIndex;
  }

  /**
   * Applies the next entry. `nowMs` is monotonic time; it reaches nothing that is replicated. `known` is
   * the request in the entry, where this member has made it.
   *
   * Returns the remaining steps of an entry that covers too many keys for one turn. They must all
   * run before the next entry is applied.
   */
  apply(entry: Entry, nowMs: number, known?: LoggedRequest): Steps | undefined {
    const { buffer } = this.#ports;
    assert(entry.index > buffer.appliedIndex, 'entries are applied once and in order');
    if (entry.type !== EntryType.EntryNormal) this.#confChange(entry);
    else if (entry.data === undefined || entry.data.length === 0) {
      this.#ports.events.termStarted(entry.term);
    } else {
      const request = known ?? decodedFrom(entry, requestOf);
      if (request !== undefined) return this.#normal(request, entry, nowMs);
    }
    buffer.setApplied(entry.index, entry.term);
    return undefined;
  }

  #normal(request: LoggedRequest, entry: Entry, nowMs: number): Steps | undefined {
    const { state, quota, events } = this.#ports;
    const hasRoom = quota.hasRoomFor(spaceCost(request));
    const begun = { request, entry, nowMs, hasRoom, version: state.cluster.version };
    const isAwaited = events.isAwaited(request);
    const result = applyRequest(request, state, { index: entry.index, nowMs, isAwaited });
    if ('next' in result) {
      const steps = this.#inSteps(begun, result);
      return steps.next().done === true ? undefined : steps;
    }
    this.#finish(begun, result);
    return undefined;
  }

  *#inSteps(begun: BegunRequest, steps: Steps<Outcome>): Steps {
    this.#finish(begun, yield* steps);
  }

  #finish({ request, entry, nowMs, hasRoom, version }: BegunRequest, outcome: Outcome): void {
    const { buffer, events } = this.#ports;
    events.applied(request, outcome, nowMs);
    if (request.kind === 'clusterVersionSet') events.versionSet(version);
    if (hasRoom || outcome.error !== undefined) events.settled(request, outcome);
    else events.outgrown(request);
    buffer.setApplied(entry.index, entry.term);
  }

  #confChange(entry: Entry): void {
    const { state, buffer, raft, logger, events } = this.#ports;
    const found = decodedFrom(entry, confChangeOf);
    const change = memberChangeOf(found);
    if (change === undefined) {
      buffer.setConfState(confStateJson(raft.applyConfChange(found)));
      return;
    }
    const applied = applyConfChange(change, state.cluster, raft);
    if (applied.rejected !== undefined) {
      logger.error('rejected a membership change', {
        'member-id': hexId(change.nodeId),
        error: applied.rejected.message,
      });
    }
    buffer.setConfState(confStateJson(applied.confState));
    events.reconfigured(change.id, applied.rejected);
    if (applied.removedSelf) events.removed();
  }
}

function requestOf({ data = EMPTY_BYTES }: Entry): LoggedRequest | undefined {
  return decodeEntry(data);
}
