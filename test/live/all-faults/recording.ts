/** Everything that the clients of one run have sent and received. */
import assert from 'node:assert/strict';
import type { Request, Result } from '../../sim/check/history.ts';
import { HistoryRecorder } from '../../sim/check/history-recorder.ts';
import type { LeaseFact } from '../../sim/check/leases.ts';
import { isDefiniteFailure } from '../../sim/check/refusal.ts';
import { isCallError, type Session } from './session.ts';
import { METHODS, ResponseDecoder, requestFields, revisionOf } from './wire.ts';

export class Recording {
  readonly recorder: HistoryRecorder = new HistoryRecorder();
  readonly decoder: ResponseDecoder = new ResponseDecoder();
  readonly leaseFacts: LeaseFact[] = [];
  /** By revision: when a client first saw it, or a later one. */
  readonly seenMs: number[] = [0, 0];
  readonly #sessions: readonly Session[];

  constructor(sessions: readonly Session[]) {
    this.#sessions = sessions;
  }

  /** The highest revision that any client has seen. */
  get revision(): number {
    return this.seenMs.length - 1;
  }

  noteRevision(revision: number): void {
    assert.ok(revision < this.revision + 1e6, `revision ${revision} follows ${this.revision}`);
    while (this.revision < revision) this.seenMs.push(performance.now());
  }

  /** Sends `request` once, and rejects if the call fails. In the history, `member` is the client. */
  async perform(member: number, request: Request, timeoutMs?: number): Promise<Result> {
    const session = this.#sessions[member] as Session;
    const operation = this.recorder.call(member, request);
    try {
      const response = await session.call(METHODS[request.kind], requestFields(request), timeoutMs);
      const result = this.decoder.result(request.kind, response);
      this.recorder.answered(operation, revisionOf(response), result);
      this.noteRevision(revisionOf(response));
      return result;
    } catch (error) {
      if (!isCallError(error)) throw error;
      if (isDefiniteFailure(error.details)) this.recorder.refused(operation, error.details);
      else this.recorder.unknown(operation, error.details);
      throw error;
    }
  }
}
