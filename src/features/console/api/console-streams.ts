/** Closes the streams of console callers whose access has ended (CONSOLE-I2, CONSOLE-I6). */
import { AuthError } from '../../../auth/index.ts';
import type { Call } from '../../../grpc/index.ts';
import { tokenOf } from '../../../member/api/callers.ts';
import type { OpenCalls } from '../../../member/api/open-calls.ts';
import { rpcFailure } from '../../../member/api/rpc-errors.ts';
import type { MemberEvents } from '../../../member/runtime/member-events.ts';
import type { MemberView } from '../../../member/runtime/member-view.ts';
import { type Admission, closedReason } from './gate.ts';

const LOGIN_ENDED = rpcFailure(new AuthError('AUTH_INVALID_TOKEN', 'invalid auth token'));

type Source = Pick<MemberView, 'auth'> & {
  readonly events: Pick<MemberEvents, 'requestApplied' | 'stateReplaced'>;
};

interface Stream {
  readonly admission: Admission;
  /** Whether it would deliver later changes. A download has none. */
  readonly isWatch: boolean;
}

export class ConsoleStreams {
  readonly #member: Source;
  readonly #calls: Pick<OpenCalls, 'abortWhere'>;
  readonly #streams = new WeakMap<Call, Stream>();
  #authRevision: number;

  constructor(member: Source, calls: Pick<OpenCalls, 'abortWhere'>) {
    this.#member = member;
    this.#calls = calls;
    this.#authRevision = member.auth.revision;
    // Not observers: if a review failed, a stream would outlast its permission.
    member.events.requestApplied.on(() => {
      if (member.auth.revision !== this.#authRevision) this.#review();
    });
    member.events.stateReplaced.on(() => this.#review());
  }

  add(call: Call, stream: Stream): void {
    this.#streams.set(call, stream);
  }

  #review(): void {
    const { auth } = this.#member;
    this.#authRevision = auth.revision;
    const closed = closedReason('untrusted', auth);
    if (closed === undefined)
      this.#calls.abortWhere((call) => this.#hasLostLogin(call), LOGIN_ENDED);
    else
      this.#calls.abortWhere((call) => this.#streams.get(call)?.admission === 'untrusted', closed);
  }

  /**
   * A new password or the user's deletion drops a simple token, and every change outdates a JWT. If
   * the page can still log in, it resumes its watch without a gap.
   */
  #hasLostLogin(call: Call): boolean {
    const token = this.#streams.get(call)?.isWatch === true ? tokenOf(call) : undefined;
    return token !== undefined && this.#member.auth.identityOf(token) === undefined;
  }
}
