/**
 * A connection thread's cache of the keys that each caller may read, filled by the main thread.
 *
 * An entry is valid for one status epoch, and only until the end of the wall-clock second in which
 * it was requested: a JWT expires on a whole second, and the main thread must see that a simple
 * token is still in use to extend its TTL.
 */
import { type KeyRanges, readableBy } from '../../../auth/index.ts';
import { EMPTY_BYTES } from '../../../base/bytes.ts';
import type { Clock } from '../../../base/ports/clock.ts';
import type { Call } from '../../../grpc/index.ts';
import { AuthRoleGetResponse, type RangeRequest } from '../../../pb/index.ts';
import { certifiedName, tokenOf } from '../callers.ts';
import { LocalUnaryCall } from '../local-call.ts';
import type { UnaryHandler } from './main-thread-methods.ts';

/** Tokens, and common names, that are cached at a time. Reads of further callers are forwarded. */
export const CACHED_CALLERS_MAX = 4096;
const TOKEN_CHARACTERS_MAX = 4096;
/** Reads of one caller in a second from which an entry saves more than it costs. */
const READS_BEFORE_FETCH = 2;

interface Entry {
  reads: number;
  user: string | undefined;
  /** Undefined until the main thread has responded, and if it has rejected the token. */
  readable: KeyRanges | undefined;
}

export class PermissionCache {
  readonly #fetch: UnaryHandler;
  readonly #clock: Clock;
  readonly #byToken = new Map<string, Entry>();
  readonly #byName = new Map<string, Entry>();
  #second = 0;
  #epoch = 0;

  constructor(fetch: UnaryHandler, clock: Clock) {
    this.#fetch = fetch;
    this.#clock = clock;
  }

  /** Whether the caller is known to be allowed this read in `epoch`. False is not a denial. */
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

  #fill(entry: Entry, call: Call, epoch: number): void {
    const fetch = new LocalUnaryCall(call, (outcome) => {
      if (!(outcome instanceof Uint8Array)) return;
      const { header, perm } = AuthRoleGetResponse.decode(outcome);
      if (header?.revision !== epoch) return;
      entry.user = call.user;
      entry.readable = readableBy(perm);
    });
    this.#fetch(fetch, EMPTY_BYTES);
  }
}
