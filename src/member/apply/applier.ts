/**
 * Applies committed entries to the replicated state, with the same effects on every member. A
 * request that fails counts as applied, with an error as its outcome. An exception that escapes
 * this file is fatal to the member.
 */

import type { Identity } from '../../auth/index.ts';
import { assert } from '../../base/assert.ts';
import { EMPTY_BYTES } from '../../base/bytes.ts';
import type { CodedError } from '../../base/coded-error.ts';
import type { LogIndex, Term } from '../../base/ids.ts';
import type { Logger } from '../../base/ports/logger.ts';
import type { Steps } from '../../base/steps.ts';
import type { KeySpan, WriteBuffer } from '../../mvcc/index.ts';
import { type Entry, EntryType } from '../../pb/index.ts';
import { confChangeOf } from '../../raft/index.ts';
import { hexId } from '../cluster/member.ts';
import type { HashPassword } from './auth-requests.ts';
import { applyConfChange, type ConfChangeTarget, memberChangeOf } from './conf-changes.ts';
import { confStateJson } from './conf-state-json.ts';
import { applyRequest } from './dispatch.ts';
import { decodeEntry } from './entry-data.ts';
import { decodeEntryWith } from './entry-errors.ts';
import { entryFailure } from './entry-failure.ts';
import type { ReplicatedState } from './replicated-state.ts';
import { type LoggedRequest, mustBeDurable, type Outcome } from './requests.ts';
import { type SpaceCheck, spaceCost } from './space-cost.ts';

/** Callbacks through which the applier reports what it has applied. */
export interface ApplyEvents {
  /** Whether a caller on this member waits for the request. Only then is a full response built. */
  isAwaited(request: LoggedRequest): boolean;
  /** The keys that a response to this user must leave out. */
  readonly hiddenFrom: (identity: Identity) => KeySpan | undefined;
  /**
   * Called after each request is applied, before `settled` notifies its caller. Applying it started
   * no earlier than `sinceMs`.
   */
  applied(request: LoggedRequest, outcome: Outcome, sinceMs: number): void;
  /** Delivers the outcome of an applied request, whichever member proposed it. */
  settled(request: LoggedRequest, outcome: Outcome): void;
  /**
   * Called instead of `settled` if etcd commits its backend before it responds to the request, which
   * is in the entry `index`.
   */
  settledDurably(request: LoggedRequest, outcome: Outcome, index: LogIndex): void;
  /**
   * Called instead of `settled` when the request was applied but exceeds this member's backend
   * quota. The member raises the NOSPACE alarm, then returns a NoSpace error to a waiting caller.
   */
  quotaExceeded(request: LoggedRequest, outcome: Outcome): void;
  /** A new leader's empty entry has been applied, and thus every entry of earlier terms. */
  termStarted(term: Term): void;
  /** The membership change `id` was applied, or rejected with `error`. */
  reconfigured(id: bigint, error: CodedError<string> | undefined): void;
  /** The cluster version has been set. `previous` is undefined the first time. */
  versionSet(previous: string | undefined): void;
  /** This member has been removed from the cluster. */
  removed(): void;
}

export interface ApplierPorts {
  readonly state: ReplicatedState;
  readonly buffer: WriteBuffer;
  readonly raft: ConfChangeTarget;
  readonly quota: SpaceCheck;
  readonly events: ApplyEvents;
  readonly hashPassword: HashPassword;
  readonly logger: Logger;
}

/** A request being applied, with the quota check and other facts from before it started. */
interface RequestInProgress {
  readonly request: LoggedRequest;
  readonly entry: Entry;
  readonly nowMs: number;
  readonly fitsQuota: boolean;
  readonly version: string | undefined;
  readonly operationsBefore: number;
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
   * Applies the next entry. `nowMs` is monotonic time and affects no replicated state.
   *
   * Returns the remaining steps of an entry that covers too many keys for one event loop turn. They
   * must all run before the next entry is applied. Any exception, also of a step, names the entry.
   */
  apply(entry: Entry, nowMs: number): Steps | undefined {
    assert(entry.index > this.appliedIndex, 'entries must be applied once, and in order');
    try {
      const steps = this.#begin(entry, nowMs);
      return steps && nameFailure(entry, steps);
    } catch (error) {
      throw entryFailure(entry, error);
    }
  }

  #begin(entry: Entry, nowMs: number): Steps | undefined {
    const { buffer } = this.#ports;
    if (entry.type !== EntryType.EntryNormal) this.#applyConfChangeEntry(entry);
    else if (entry.data === undefined || entry.data.length === 0) {
      this.#ports.events.termStarted(entry.term);
    } else {
      const request = decodeEntryWith(entry, requestOf);
      if (request !== undefined) return this.#applyNormal(request, entry, nowMs);
    }
    buffer.setApplied(entry.index, entry.term);
    return undefined;
  }

  #applyNormal(request: LoggedRequest, entry: Entry, nowMs: number): Steps | undefined {
    const { state, buffer, quota, events, hashPassword } = this.#ports;
    const fitsQuota = quota.hasRoomFor(spaceCost(request));
    const { version } = state.cluster;
    const operationsBefore = buffer.operationsWritten;
    const inProgress = { request, entry, nowMs, fitsQuota, version, operationsBefore };
    const isAwaited = events.isAwaited(request);
    const hidden = isAwaited ? events.hiddenFrom(request.identity) : undefined;
    const context = { index: entry.index, nowMs, isAwaited, hidden, hashPassword };
    const result = applyRequest(request, state, context);
    if ('next' in result) {
      const steps = this.#applyInSteps(inProgress, result);
      return steps.next().done === true ? undefined : steps;
    }
    this.#finish(inProgress, result);
    return undefined;
  }

  *#applyInSteps(inProgress: RequestInProgress, steps: Steps<Outcome>): Steps {
    this.#finish(inProgress, yield* steps);
  }

  #finish(
    { request, entry, nowMs, fitsQuota, version, operationsBefore }: RequestInProgress,
    outcome: Outcome,
  ): void {
    const { buffer, events } = this.#ports;
    events.applied(request, outcome, nowMs);
    if (request.kind === 'clusterVersionSet') events.versionSet(version);
    if (outcome.error !== undefined) events.settled(request, outcome);
    else if (!fitsQuota) events.quotaExceeded(request, outcome);
    else if (mustBeDurable(request) || buffer.hasWrittenBatchSince(operationsBefore))
      events.settledDurably(request, outcome, entry.index);
    else events.settled(request, outcome);
    buffer.setApplied(entry.index, entry.term);
  }

  #applyConfChangeEntry(entry: Entry): void {
    const { state, buffer, raft, logger, events } = this.#ports;
    const decoded = decodeEntryWith(entry, confChangeOf);
    const change = memberChangeOf(decoded);
    if (change === undefined) {
      buffer.setConfState(confStateJson(raft.applyConfChange(decoded)));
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

function* nameFailure(entry: Entry, steps: Steps): Steps {
  try {
    yield* steps;
  } catch (error) {
    throw entryFailure(entry, error);
  }
}

function requestOf({ data = EMPTY_BYTES }: Entry): LoggedRequest | undefined {
  return decodeEntry(data);
}
