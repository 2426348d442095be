/**
 * Make before break, for upstream watchers and keep-alive streams.
 *
 * The proxy has only its clients' tokens, and cannot log in again. A member keeps serving a watcher
 * whose token has expired, and a simple token may be valid at only one member. What works can thus
 * be irreplaceable, and is closed only after a member has accepted its replacement.
 */
export class Handover<T> {
  readonly #close: (one: T) => void;
  #current: T | undefined = undefined;
  #candidate: T | undefined = undefined;

  constructor(close: (one: T) => void) {
    this.#close = close;
  }

  get current(): T | undefined {
    return this.#current;
  }

  /** The replacement for `current` that no member has accepted yet. */
  get candidate(): T | undefined {
    return this.#candidate;
  }

  /** Replaces an earlier candidate. If there is nothing to hand over from, `one` becomes current. */
  propose(one: T): void {
    this.#closeCandidate();
    if (this.#current === undefined) this.#current = one;
    else this.#candidate = one;
  }

  /** A member serves `one`, which becomes or stays current. The other is closed. */
  accept(one: T): void {
    const other = one === this.#current ? this.#candidate : this.#current;
    [this.#current, this.#candidate] = [one, undefined];
    if (other !== undefined) this.#close(other);
  }

  /** Closes `one`, which has failed. The other, if there is one, becomes or stays current. */
  drop(one: T): void {
    this.release(one);
    this.#close(one);
  }

  /** Like {@link drop}, but leaves `one` open for another owner. */
  release(one: T): void {
    if (one === this.#current) this.#current = this.#candidate;
    this.#candidate = undefined;
  }

  close(): void {
    this.#closeCandidate();
    if (this.#current !== undefined) this.drop(this.#current);
  }

  #closeCandidate(): void {
    if (this.#candidate !== undefined) this.drop(this.#candidate);
  }
}
