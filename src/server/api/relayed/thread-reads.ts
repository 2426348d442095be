/**
 * Answers reads of one key in a connection thread, from the rows that the store shares. It refuses
 * nothing by itself: whatever is not plainly allowed and at hand goes to the core.
 */
import { EMPTY_BYTES } from '../../../base/bytes.ts';
import type { Clock } from '../../../base/ports/clock.ts';
import type { Scheduler } from '../../../base/ports/scheduler.ts';
import {
  type CallForwarder,
  RpcError,
  type RpcFailure,
  type UnaryCall,
} from '../../../grpc/index.ts';
import { isPlainGet, SharedRowsReader } from '../../../mvcc/index.ts';
import { encodeBrief, RangeRequest, RangeResponse } from '../../../pb/index.ts';
import { READS_WAITING_MAX } from '../../member/node/reads.ts';
import {
  ASK_THE_CORE,
  OPEN_TO_ALL,
  type SharedMember,
  Standing,
} from '../../member/state/shared-state.ts';
import type { RangeMeters } from '../../meters/apply-meters.ts';
import type { ClientRequests } from '../client-requests.ts';
import { decoded } from '../decoded-request.ts';
import { LocalUnaryCall } from '../local-call.ts';
import { CoreMethod, RANGE_PATH, type UnaryHandler, unaryHandler } from './core-methods.ts';
import { ReadPermits } from './read-permits.ts';

/** A simple token may end up to a second early by a permit: that must be a small part of its time. */
const PERMITTED_TOKEN_TTL_MS_MIN = 30_000;

export interface ThreadPorts {
  readonly member: SharedMember;
  readonly core: CallForwarder;
  readonly clock: Clock;
  readonly scheduler: Pick<Scheduler, 'defer'>;
  readonly requests: ClientRequests;
  readonly ranges: RangeMeters;
}

interface KeyRead {
  readonly call: UnaryCall;
  readonly request: RangeRequest;
  readonly bytes: Uint8Array;
}

export class ThreadReads {
  /** Reads that were answered here. */
  served = 0;
  readonly #ports: ThreadPorts;
  readonly #rows: SharedRowsReader;
  readonly #standing: Standing;
  readonly #permits: ReadPermits | undefined;
  readonly #atCore: Readonly<Record<'range' | 'missed' | 'barrier', UnaryHandler>>;
  /** Linearizable reads of this turn. */
  #forming: KeyRead[] = [];
  #waiting = 0;

  constructor({ authTokenTtlMs }: { readonly authTokenTtlMs: number }, ports: ThreadPorts) {
    const { member, core, clock } = ports;
    this.#ports = ports;
    this.#rows = new SharedRowsReader(member.rows);
    this.#standing = new Standing(member.standing);
    if (authTokenTtlMs >= PERMITTED_TOKEN_TTL_MS_MIN) {
      this.#permits = new ReadPermits(unaryHandler(core.table, CoreMethod.PERMIT), clock);
    }
    this.#atCore = {
      range: unaryHandler(core.table, RANGE_PATH),
      missed: unaryHandler(core.table, CoreMethod.MISSED_RANGE),
      barrier: unaryHandler(core.table, CoreMethod.BARRIER),
    };
  }

  range(call: UnaryCall, bytes: Uint8Array): void {
    const request = decoded(RangeRequest, bytes, 'unary');
    if (request instanceof RpcError || !isPlainGet(request)) return this.#atCore.range(call, bytes);
    const read = { call, request, bytes };
    if (request.serializable) return this.#answer(read);
    // The core waits for a read index of its own: who will end there should not wait twice.
    if (!this.#isAllowed(read, this.#standing.access) || this.#waiting >= READS_WAITING_MAX) {
      return this.#atCore.range(call, bytes);
    }
    if (!this.#rows.mayHave(request.key)) return this.#atCore.missed(call, bytes);
    call.reads = 'range';
    this.#waiting++;
    if (this.#forming.push(read) === 1) this.#ports.scheduler.defer(() => this.#askBarrier(call));
  }

  #askBarrier(first: UnaryCall): void {
    const reads = this.#forming;
    this.#forming = [];
    const question = new LocalUnaryCall(first, (outcome) => {
      this.#waiting -= reads.length;
      for (const read of reads) {
        if (outcome instanceof Uint8Array) this.#answer(read);
        else this.#fail(read, outcome);
      }
    });
    this.#atCore.barrier(question, EMPTY_BYTES);
    this.#ports.core.flush();
  }

  #answer(read: KeyRead): void {
    const { call, request, bytes } = read;
    if (call.cancelled) return void this.#count(call);
    const { member, clock, ranges } = this.#ports;
    const { access } = this.#standing;
    if (!this.#isAllowed(read, access)) return this.#atCore.range(call, bytes);
    const startMs = clock.monotonicMs();
    const row = this.#rows.read(request.key);
    if (row === undefined) return this.#atCore.missed(call, bytes);
    if (this.#standing.access !== access || !this.#count(call)) {
      return this.#atCore.range(call, bytes);
    }
    this.served++;
    ranges.ended(true, clock.monotonicMs() - startMs);
    const { clusterId, memberId } = member;
    const { revision } = this.#rows;
    const header = { clusterId, memberId, revision, raftTerm: this.#standing.term };
    const kvs = row.length === 0 ? [] : [row];
    call.reads = 'range';
    call.reply(encodeBrief(RangeResponse, { header, kvs, more: false, count: kvs.length }));
  }

  #fail({ call }: KeyRead, failure: RpcFailure): void {
    this.#count(call);
    call.fail(failure);
  }

  #isAllowed({ call, request }: KeyRead, access: number): boolean {
    if (access === OPEN_TO_ALL) return true;
    return access !== ASK_THE_CORE && this.#permits?.allow(call, request, access) === true;
  }

  /** Counts a call that the core will not see; false if its client's version is no text. */
  #count(call: UnaryCall): boolean {
    return this.#ports.requests.count('unary', call.metadata('client-api-version'));
  }
}
