/**
 * The keys that callers may read, as the core has told a connection thread. A permit holds for one
 * auth revision, and until the end of the second in which it was asked for: signed tokens end on whole
 * seconds, and the core has to see that a simple one is still in use.
 */
import { type KeyRanges, readableBy } from '../../../auth/index.ts';
import { EMPTY_BYTES } from '../../../base/bytes.ts';
import type { Clock } from '../../../base/ports/clock.ts';
import type { Call } from '../../../grpc/index.ts';
import { AuthRoleGetResponse, type RangeRequest } from '../../../pb/index.ts';
import { certifiedName, tokenOf } from '../callers.ts';
import { LocalUnaryCall } from '../local-call.ts';
import type { UnaryHandler } from './core-methods.ts';

/** Tokens, and names, that get a permit in one second; reads of further ones go to the core. */
export const PERMITS_MAX = 4096;
const TOKEN_CHARACTERS_MAX = 4096;
/** Reads of a caller in a second from which on a permit saves more than it costs. */
const READS_BEFORE_ASKING = 2;

interface Permit {
  reads: number;
  revision: number;
  user: string | undefined;
  /** Undefined until the core has answered, and if it has refused. */
  readable: KeyRanges | undefined;
}

export class ReadPermits {
  readonly #ask: UnaryHandler;
  readonly #clock: Clock;
  readonly #byToken = new Map<string, Permit>();
  readonly #byName = new Map<string, Permit>();
  #second = 0;

  constructor(ask: UnaryHandler, clock: Clock) {
    this.#ask = ask;
    this.#clock = clock;
  }

  /** Whether the caller is known to be allowed this read at an auth revision. False decides nothing. */
  allow(call: Call, request: RangeRequest, revision: number): boolean {
    const permit = this.#permitOf(call);
    if (permit === undefined) return false;
    if (++permit.reads === READS_BEFORE_ASKING) this.#fill(permit, call);
    if (permit.revision !== revision || permit.readable?.covers(request) !== true) return false;
    call.user = permit.user;
    return true;
  }

  #permitOf(call: Call): Permit | undefined {
    const second = Math.floor(this.#clock.wallMs() / 1000);
    if (second !== this.#second) {
      this.#second = second;
      this.#byToken.clear();
      this.#byName.clear();
    }
    const token = tokenOf(call);
    const permits = token === undefined ? this.#byName : this.#byToken;
    const shown = token ?? certifiedName(call);
    if (shown === undefined || shown.length > TOKEN_CHARACTERS_MAX) return undefined;
    if (!permits.has(shown) && permits.size < PERMITS_MAX) {
      permits.set(shown, { reads: 0, revision: 0, user: undefined, readable: undefined });
    }
    return permits.get(shown);
  }

  #fill(permit: Permit, call: Call): void {
    const question = new LocalUnaryCall(call, (outcome) => {
      if (!(outcome instanceof Uint8Array)) return;
      const { header, perm } = AuthRoleGetResponse.decode(outcome);
      permit.revision = header?.revision ?? 0;
      permit.user = call.user;
      permit.readable = readableBy(perm);
    });
    this.#ask(question, EMPTY_BYTES);
  }
}
