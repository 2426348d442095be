/**
 * A connection thread's cache of the key ranges that each caller may read. Tokens are verified only
 * on the main thread, from which entries are fetched in the background. A miss forwards the read.
 *
 * An entry is valid for one status epoch, which changes with every auth change, and only until the
 * end of the wall-clock second in which it was requested. A JWT expires on a whole second, so no
 * entry outlives its token; and the main thread keeps seeing a simple token in use, and extends its
 * TTL.
 */
import { type KeyRanges, readableBy } from '../../../auth/index.ts';
import { EMPTY_BYTES } from '../../../base/bytes.ts';
import type { Clock } from '../../../base/ports/clock.ts';
import type { Call } from '../../../grpc/index.ts';
import { AuthRoleGetResponse, type RangeRequest } from '../../../pb/index.ts';
import { certifiedName, tokenOf } from '../callers.ts';
import { LocalUnaryCall } from '../local-call.ts';
import type { UnaryHandler } from './main-thread-methods.ts';

/**
 * Maximum entries in each of the two caches: by auth token, and by certificate common name. When a
 * cache is full, reads by callers that are not in it are forwarded to the main thread.
 */
export const CACHED_CALLERS_MAX = 4096;
/** Longer credentials are not cached: they are unverified input, and would use unbounded memory. */
const TOKEN_CHARACTERS_MAX = 4096;
/**
 * Permissions are fetched on a caller's second read within a second. For a caller that reads only
 * once, the fetch would be wasted.
 */
const READS_BEFORE_FETCH = 2;

interface Entry {
  reads: number;
  user: string | undefined;
  /**
   * The key ranges that the caller may read. Undefined until the main thread has responded, or if
   * it rejected the token.
   */
  readable: KeyRanges | undefined;
}

export class PermissionCache {
  readonly #fetch: UnaryHandler;
  readonly #clock: Clock;
  readonly #byToken = new Map<string, Entry>();
  /**
   * Entries by the client certificate's common name. Separate from `#byToken`, so that a client
   * cannot impersonate a user by sending that name as its token.
   */
  readonly #byName = new Map<string, Entry>();
  #second = 0;
  #epoch = 0;

  /** `fetch` calls `MainThreadMethod.PERMISSIONS` on the main thread. */
  constructor(fetch: UnaryHandler, clock: Clock) {
    this.#fetch = fetch;
    this.#clock = clock;
  }

  /**
   * Whether the caller is known to be permitted this read in `epoch`; if so, sets `call.user`.
   * False means unknown, not denied: the read must be forwarded, and the main thread decides.
   */
  allows(call: Call, request: RangeRequest, epoch: number): boolean {
    this.#expire(epoch);
    const entry = this.#entryOf(call);
    if (entry === undefined) return false;
    if (++entry.reads === READS_BEFORE_FETCH) this.#fill(entry, call, epoch);
    if (entry.readable?.covers(request) !== true) return false;
    call.user = entry.user;
    return true;
  }

  #expire(epoch: number): void {
    const second = Math.floor(this.#clock.wallMs() / 1000);
    if (second === this.#second && epoch === this.#epoch) return;
    this.#second = second;
    this.#epoch = epoch;
    this.#byToken.clear();
    this.#byName.clear();
  }

  /** Finds or creates the caller's entry. As in `Callers`, a token overrides the certificate. */
  #entryOf(call: Call): Entry | undefined {
    const token = tokenOf(call);
    const entries = token === undefined ? this.#byName : this.#byToken;
    const credential = token ?? certifiedName(call);
    if (credential === undefined || credential.length > TOKEN_CHARACTERS_MAX) return undefined;
    if (!entries.has(credential) && entries.size < CACHED_CALLERS_MAX) {
      entries.set(credential, { reads: 0, user: undefined, readable: undefined });
    }
    return entries.get(credential);
  }

  /**
   * Fetches the permissions. If the cache is cleared meanwhile, the response fills an entry that is
   * no longer reachable, so it cannot extend a permission into the next second or epoch.
   */
  #fill(entry: Entry, call: Call, epoch: number): void {
    const fetch = new LocalUnaryCall(call, (outcome) => {
      if (!(outcome instanceof Uint8Array)) return;
      const { header, perm } = AuthRoleGetResponse.decode(outcome);
      // The main thread's response is from a different epoch than this cache entry.
      if (header?.revision !== epoch) return;
      entry.user = call.user;
      entry.readable = readableBy(perm);
    });
    this.#fetch(fetch, EMPTY_BYTES);
  }
}
