/**
 * What happens inside a member. A part subscribes to the events that it needs, so it depends
 * neither on the part that emits them nor on the whole member. Listeners run synchronously. If only
 * one part needs an event, and `assemble-member.ts` creates that part, it gets a direct callback
 * there instead.
 *
 * Most events are emitted while raft or apply runs. A listener that is added with `on` is part of that
 * step, so its exception is fatal. Features use `observe`.
 */

import { guardedCallback, type OnError } from '../../base/guarded.ts';
import type { Term } from '../../base/ids.ts';
import type { Entry } from '../../pb/index.ts';
import type { SoftState } from '../../raft/index.ts';
import type { LoggedRequest } from '../apply/requests.ts';
import type { LateWrite } from './writes/late-writes.ts';

export class Signal<Value = void> {
  readonly #listeners: ((value: Value) => void)[] = [];
  readonly #contain: OnError;

  constructor(contain: OnError) {
    this.#contain = contain;
  }

  on(listener: (value: Value) => void): void {
    this.#listeners.push(listener);
  }

  /** Adds a listener whose exception is contained. */
  observe(listener: (value: Value) => void): void {
    this.on(guardedCallback(listener, this.#contain));
  }

  emit(value: Value): void {
    for (const listener of this.#listeners) listener(value);
  }
}

export class MemberEvents {
  /** Receives the exceptions of observers. */
  onError: OnError = (error) => {
    throw error;
  };
  readonly #contain: OnError = (error) => this.onError(error);
  /** This member's role or its leader has changed. */
  readonly roleChanged: Signal<SoftState> = new Signal(this.#contain);
  /** A request is applied, and its response is not sent yet. */
  readonly requestApplied: Signal<LoggedRequest> = new Signal(this.#contain);
  /** A client's write has taken effect, but its call has failed or will fail. */
  readonly appliedLate: Signal<LateWrite> = new Signal(this.#contain);
  /** An entry of any kind is applied. */
  readonly entryApplied: Signal<Entry> = new Signal(this.#contain);
  /** The first entry of this term is applied, and thus every entry of earlier terms. */
  readonly termStarted: Signal<Term> = new Signal(this.#contain);
  /** A membership change is applied, and its response is not sent yet. */
  readonly reconfigured: Signal = new Signal(this.#contain);
  /** An installed snapshot has replaced the state. */
  readonly stateReplaced: Signal = new Signal(this.#contain);
  /** The member has stopped (false) or resumed (true) serving keys; see `StateCondition`. */
  readonly servingChanged: Signal<boolean> = new Signal(this.#contain);
  /** The member has begun or ceased to redirect its clients, or does so for another cause. */
  readonly redirectionChanged: Signal = new Signal(this.#contain);
  /**
   * Emitted at each tick while the member redirects. Only the API listens, but it is created after
   * the member, and so cannot be given a direct callback.
   */
  readonly redirecting: Signal = new Signal(this.#contain);
}
