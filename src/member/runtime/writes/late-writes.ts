/** Reports the writes that take effect although their calls fail, so that the audit log has their authors. */
import type { LoggedRequest, Outcome, RequestKind, ResponseOf } from '../../apply/requests.ts';
import type { WriteAuthor, WriteCall } from './write.ts';

/** Limit for the remembered writes that have timed out. Most never commit, so the oldest is dropped. */
export const TIMED_OUT_WRITES_MAX = 50_000;

export interface LateWrite {
  readonly author: WriteAuthor;
  readonly request: LoggedRequest;
  readonly response: ResponseOf[RequestKind];
}

export class LateWrites {
  /** By request ID. */
  readonly #timedOut = new Map<bigint, WriteAuthor>();
  readonly #emit: (write: LateWrite) => void;

  constructor(emit: (write: LateWrite) => void) {
    this.#emit = emit;
  }

  /** To be called when a write times out that may still commit. */
  remember(id: bigint, call: WriteCall | undefined): void {
    const author = authorOf(call);
    if (author === undefined) return;
    this.#timedOut.set(id, author);
    if (this.#timedOut.size <= TIMED_OUT_WRITES_MAX) return;
    const [oldest = id] = this.#timedOut.keys();
    this.#timedOut.delete(oldest);
  }

  has(id: bigint): boolean {
    return this.#timedOut.size > 0 && this.#timedOut.has(id);
  }

  /** Reports an applied request if it has timed out here, or if `failed` is its client's call. */
  report(request: LoggedRequest, outcome: Outcome, failed: WriteCall | undefined): void {
    if (failed === undefined && !this.has(request.id)) return;
    const author = this.#timedOut.get(request.id) ?? authorOf(failed);
    this.#timedOut.delete(request.id);
    if (author !== undefined && outcome.error === undefined)
      this.#emit({ author, request, response: outcome.response });
  }
}

/** A copy, since the call keeps its request in memory. Undefined if no client has made the call. */
function authorOf(call: WriteCall | undefined): WriteAuthor | undefined {
  if (call?.peer === undefined) return undefined;
  const { peer, user, clientCommonName, via } = call;
  return { peer, user, clientCommonName, via };
}
