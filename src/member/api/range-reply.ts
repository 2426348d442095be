/** The response to a long Range, whose rows the store passes on while it reads them. */
import { assert } from '../../base/assert.ts';
import { type Chunks, lengthOf } from '../../base/chunks.ts';
import type { Scheduler } from '../../base/ports/scheduler.ts';
import { isInMemory } from '../../base/spool.ts';
import { prefixOrAbort, type UnaryCall } from '../../grpc/index.ts';
import {
  type Caller,
  type EncodedRangeResponse,
  encodeRangeEnds,
  type RangeOutlet,
  type RangeOutline,
} from '../../mvcc/index.ts';
import { completeHeader, type MemberView } from '../runtime/member-view.ts';
import { spooledReply } from './decoded-request.ts';

/** A client that needs longer for one part has stalled, and the store no longer waits for it. */
export const STALL_MS = 500;

/** A call whose response may be sent in parts. */
type PartCall = UnaryCall & Required<Pick<UnaryCall, 'sendPart' | 'end'>>;

export interface RangeReplyPorts {
  readonly member: MemberView;
  readonly scheduler: Pick<Scheduler, 'after'>;
  /** Fails the call if its caller may no longer read the keys. */
  rejectIfDenied(): boolean;
}

/** False for the member's own calls and the JSON gateway, which need all of a message at once. */
export function takesParts(call: UnaryCall): call is PartCall {
  return call.sendPart !== undefined && call.joinsParts !== true;
}

/** The client of a Range, as the store sees it. */
export class RangeCaller implements Caller {
  readonly hidden: Caller['hidden'];
  readonly outlet: Caller['outlet'];
  readonly #call: UnaryCall;

  constructor(call: UnaryCall, hidden: Caller['hidden'], outlet: Caller['outlet']) {
    this.#call = call;
    this.hidden = hidden;
    this.outlet = outlet;
  }

  get cancelled(): boolean {
    return this.#call.cancelled;
  }
}

/** The store calls `begin` and `send`. They contain their errors, which would be fatal there. */
export class RangeReply implements RangeOutlet {
  waitedMs = 0;
  hasBegun = false;
  readonly #call: PartCall;
  readonly #ports: RangeReplyPorts;
  /** What precedes the rows, until it is sent. */
  readonly #head: Uint8Array[] = [];
  readonly #tail: Uint8Array[] = [];
  #rowBytesLeft = 0;
  /** Resolves when the client has read the last part, or to false if the call has completed. */
  #lastPart = Promise.resolve(true);

  constructor(call: PartCall, ports: RangeReplyPorts) {
    this.#call = call;
    this.#ports = ports;
  }

  begin({ header, more, count, rowBytes }: RangeOutline): boolean {
    const call = this.#call;
    try {
      if (this.#ports.rejectIfDenied()) return false;
      const ends = encodeRangeEnds({
        header: completeHeader(this.#ports.member, header),
        more,
        count,
      });
      const bytes = rowBytes + lengthOf(ends);
      const prefix = prefixOrAbort(call, bytes);
      if (prefix === undefined) return false;
      call.charge?.(bytes);
      this.#head.push(prefix, ends[0]);
      this.#tail.push(ends[1]);
      this.#rowBytesLeft = rowBytes;
      this.hasBegun = true;
    } catch (error) {
      call.handleError(error);
    }
    return this.hasBegun;
  }

  async send(rows: Chunks): Promise<boolean> {
    const { clock } = this.#ports.member;
    try {
      this.#rowBytesLeft -= lengthOf(rows);
      assert(this.#rowBytesLeft >= 0, WRONG_LENGTH);
      this.#lastPart = this.#call.sendPart([...this.#head.splice(0), ...rows]);
    } catch (error) {
      this.#call.handleError(error);
      return false;
    }
    const startMs = clock.monotonicMs();
    const { promise, resolve } = Promise.withResolvers<boolean>();
    const timer = this.#ports.scheduler.after(STALL_MS, () => resolve(false));
    void this.#lastPart.then(resolve);
    const isRead = await promise;
    timer.cancel();
    this.waitedMs += clock.monotonicMs() - startMs;
    return isRead;
  }

  /** Sends the rows that `response` still has, and completes the call. */
  finish(response: EncodedRangeResponse): void {
    const call = this.#call;
    const rows = response.rows.parts();
    assert(lengthOf(rows) === this.#rowBytesLeft, WRONG_LENGTH);
    const rest = [...rows, ...this.#tail];
    if (isInMemory(rest)) {
      // Queued at once, so that it counts towards the client buffers.
      void call.sendPart(rest);
      return call.end();
    }
    spooledReply(call).addRest(rest, this.#lastPart);
  }
}

const WRONG_LENGTH = 'the rows of a range must have the lengths that the index has for them';
