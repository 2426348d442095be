/** One session for each endpoint, for commands that ask members one by one. */
import { CommandError, ExitCode } from '../../cli/cobra/flag.ts';
import { RpcError } from '../../grpc/index.ts';
import { Session, type SessionOptions } from '../../server/client/session.ts';

/** Failures of one member. Others, such as a denied permission, would be the same at the next. */
export function isMemberFailure(error: unknown): error is RpcError {
  return (
    error instanceof RpcError &&
    ['Unavailable', 'DeadlineExceeded', 'Unimplemented'].includes(error.code)
  );
}

export class MemberSessions {
  readonly all: Session[] = [];
  readonly #options: SessionOptions;

  constructor(options: SessionOptions) {
    this.#options = options;
    for (const endpoint of options.endpoints) this.open([endpoint]);
  }

  open(endpoints: readonly string[]): Session {
    const session = new Session({ ...this.#options, endpoints });
    this.all.push(session);
    return session;
  }

  /** A learner, or a member that rejects clients, serves no login, but accepts a token from a voter. */
  async logIn(member: Session): Promise<void> {
    try {
      await this.atVoter((voter) => member.logInAt(voter), member);
    } catch (error) {
      if (!isLearners(error)) throw error;
      throw new CommandError(
        `failed to log in: ${error.message}`,
        ExitCode.error,
        "add a voter's endpoint to --endpoints, after the learner's",
      );
    }
  }

  /** Makes a call that a learner serves too, at the first member that serves it. */
  atAny<T>(call: (member: Session) => Promise<T>): Promise<T> {
    return this.atVoter(async (member) => {
      if (!member.isLoggedIn) await this.logIn(member);
      return call(member);
    });
  }

  /** Tries `first`, and then the others. If none serves the call, rejects with the failure of `first`. */
  async atVoter<T>(call: (voter: Session) => Promise<T>, first = this.all[0]): Promise<T> {
    const failures: unknown[] = [];
    for (const session of this.all.toSorted((a, b) => Number(b === first) - Number(a === first))) {
      try {
        return await call(session);
      } catch (error) {
        if (!isMemberFailure(error) && !isLearners(error)) throw error;
        failures.push(error);
      }
    }
    throw failures[0];
  }

  [Symbol.dispose](): void {
    for (const session of this.all) session.close();
  }
}

function isLearners(error: unknown): error is RpcError {
  return error instanceof RpcError && error.message.includes('not supported for learner');
}
