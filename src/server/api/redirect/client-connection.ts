/**
 * What a redirecting member has learned about one client connection. A server cannot see a client's
 * endpoints, but a client without another one keeps coming back with the same call. Its connection
 * is then *stranded*, and is served for a while as if nothing was redirected.
 */

/** With three endpoints, one retry in three comes back by chance, and this many in a row hardly ever. */
const RETURNS_MAX = 12;
/** Fewer strand a connection again, since a call has only 100 attempts for all members together. */
const RETURNS_AGAIN_MAX = 4;
/** Deadlines are compared at this resolution. */
const DEADLINE_STEP_MS = 100;
/** Returns must span this time, which equal calls that have the same deadline by chance do not. */
const RETURNS_MS_MIN = 2 * DEADLINE_STEP_MS;
/** Closer returns count as one, since they may be a burst of equal calls. The client backs off for 25 ms. */
const RETURN_INTERVAL_MS_MIN = 20;
/** How long a rejected call is remembered. Without a deadline, a new call may look like its return. */
const REMEMBERED_MS = { withDeadline: 2000, withoutDeadline: 400 };
/** Limit for the remembered calls. A few are enough to detect a stranded connection. */
const REMEMBERED_MAX = 1024;
/** A connection is stranded at least this long, and for three times as long as it has been so far. */
const STRANDED_MS_MIN = 2000;
/** The same for its watches, which cost more to resume. */
const WATCHES_STRANDED_MS_MIN = 10_000;
/** A stream that has not come back for this long has resumed elsewhere. */
const RESUMED_MS = 250;
/** By this time, a stream that keeps coming back has stranded its connection. */
const TRIAL_MS_MAX = 2000;

interface Rejected {
  readonly firstMs: number;
  returns: number;
  /** When it was first rejected, or last counted as a return. */
  countedMs: number;
  forgetMs: number;
}

export class ClientConnection {
  readonly #rejected = new Map<string, Rejected>();
  #firstStrandedMs: number | undefined;
  #strandedUntilMs = -Infinity;
  /** When the first watch stream was ended as a trial; undefined before that. */
  #trialMs: number | undefined;
  #watchesDueMs = -Infinity;

  isStranded(nowMs: number): boolean {
    return nowMs < this.#strandedUntilMs;
  }

  /**
   * Whether to reject a call. `content` is the same for each attempt of it. `opensWatch` is true
   * for the calls that a resuming watch stream makes.
   */
  rejects(
    call: { content: string; timeoutMs: number | undefined; opensWatch: boolean },
    nowMs: number,
  ): boolean {
    if (this.isStranded(nowMs)) return false;
    const { content, timeoutMs, opensWatch } = call;
    const key =
      timeoutMs === undefined
        ? content
        : `${content} ${Math.floor((nowMs + timeoutMs) / DEADLINE_STEP_MS)}`;
    const forgetMs =
      nowMs + REMEMBERED_MS[timeoutMs === undefined ? 'withoutDeadline' : 'withDeadline'];
    const returnsMax = this.#firstStrandedMs === undefined ? RETURNS_MAX : RETURNS_AGAIN_MAX;
    const rejected = this.#rejected.get(key);
    if (rejected === undefined) {
      if (this.#rejected.size < REMEMBERED_MAX)
        this.#rejected.set(key, { firstMs: nowMs, returns: 0, countedMs: nowMs, forgetMs });
    } else if (nowMs - rejected.countedMs >= RETURN_INTERVAL_MS_MIN) {
      if (++rejected.returns >= returnsMax && nowMs - rejected.firstMs >= RETURNS_MS_MIN) {
        this.#strand(nowMs);
        return false;
      }
      rejected.countedMs = nowMs;
      rejected.forgetMs = forgetMs;
    }
    if (opensWatch && nowMs < (this.#trialMs ?? -Infinity) + TRIAL_MS_MAX)
      this.#watchesDueMs = nowMs + RESUMED_MS;
    return true;
  }

  /**
   * Whether to end a watch stream now. The first is a trial: the others follow only if it has
   * resumed elsewhere.
   */
  endsWatch(nowMs: number): boolean {
    if (nowMs < this.#watchesDueMs) return false;
    if (this.#trialMs === undefined) {
      this.#trialMs = nowMs;
      this.#watchesDueMs = nowMs + RESUMED_MS;
    }
    return true;
  }

  /** Forgets the calls that have stayed away. Returns whether nothing worth keeping is left. */
  expire(nowMs: number): boolean {
    for (const [key, { forgetMs }] of this.#rejected)
      if (forgetMs <= nowMs) this.#rejected.delete(key);
    return this.#rejected.size === 0 && nowMs > this.#watchesDueMs + WATCHES_STRANDED_MS_MIN;
  }

  #strand(nowMs: number): void {
    const soFarMs = nowMs - (this.#firstStrandedMs ??= nowMs);
    this.#strandedUntilMs = nowMs + Math.max(STRANDED_MS_MIN, 3 * soFarMs);
    this.#watchesDueMs = nowMs + Math.max(WATCHES_STRANDED_MS_MIN, 3 * soFarMs);
    this.#trialMs = undefined;
    this.#rejected.clear();
  }
}
