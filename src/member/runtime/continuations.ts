/**
 * Raft's turn calls the code that responds to requests. These wrappers keep an exception there from
 * interrupting the turn: it is reported, and that code is called once more, to fail its request.
 */
import { guarded, type OnError } from '../../base/guarded.ts';
import { ServerError } from '../cluster/server-error.ts';
import type { WaitingRead } from './node/reads.ts';

type Failure = { readonly error: ServerError };

export class Continuations {
  readonly #contain: OnError;

  constructor(contain: OnError) {
    this.#contain = contain;
  }

  read(read: WaitingRead): WaitingRead {
    return new ContainedRead(read, this.#contain);
  }

  done<Outcome>(done: (outcome: Outcome | Failure) => void): (outcome: Outcome) => void {
    return (outcome) => {
      try {
        done(outcome);
      } catch (error) {
        this.#contain(error);
        guarded(() => done({ error: internalError() }), this.#contain);
      }
    };
  }
}

/** A class, so that a read costs one more allocation instead of three. */
class ContainedRead implements WaitingRead {
  readonly call: WaitingRead['call'];
  readonly #read: WaitingRead;
  readonly #contain: OnError;

  constructor(read: WaitingRead, contain: OnError) {
    this.call = read.call;
    this.#read = read;
    this.#contain = contain;
  }

  run(): void {
    try {
      this.#read.run();
    } catch (error) {
      this.#contain(error);
      this.fail(internalError());
    }
  }

  fail(error: ServerError): void {
    guarded(() => this.#read.fail(error), this.#contain);
  }
}

function internalError(): ServerError {
  return new ServerError('SERVER_INTERNAL', 'internal error');
}
