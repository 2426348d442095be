/**
 * JSON web tokens (JWT), compatible with etcd's. A token holds the user name and the auth revision
 * at login. Any holder of the signing key can issue one; members share only the key.
 */

import { createPrivateKey, createPublicKey, type KeyObject } from 'node:crypto';
import type * as jose from 'jose';
import { AuthError, type Identity } from '../../auth/index.ts';
import { messageOf } from '../../base/error-text.ts';
import type { Clock } from '../../base/ports/clock.ts';
import type { Logger } from '../../base/ports/logger.ts';
import { ServerError } from '../cluster/server-error.ts';
import type { TokenOptions, WebTokenOptions } from '../config/token-options.ts';
import { NO_LOGINS, type SignedTokens } from './signed-tokens.ts';

/** Size of the cache of verified tokens, which avoids checking a signature on every call. */
export const TOKENS_SEEN_MAX = 10_000;

type Jose = typeof jose;
type Key = KeyObject | Uint8Array;

interface Keys {
  /** Undefined on a member that only verifies tokens. */
  readonly signing: Key | undefined;
  readonly verifying: Key;
}

interface VerifiedToken {
  readonly identity: Identity;
  readonly expiryMs: number;
}

export interface WebTokensPorts {
  readonly clock: Clock;
  readonly logger: Logger;
  /** Reads a key file. */
  readonly readFile: (path: string) => Promise<Buffer>;
}

/**
 * Opens the token provider that `--auth-token` selects; undefined for simple tokens. Rejects with
 * SERVER_START_REFUSED.
 */
export async function openSignedTokens(
  options: TokenOptions,
  ports: WebTokensPorts,
): Promise<SignedTokens | undefined> {
  if (options.kind === 'simple') return undefined;
  return options.kind === 'none' ? NO_LOGINS : WebTokens.open(options.jwt, ports);
}

export class WebTokens implements SignedTokens {
  readonly #options: WebTokenOptions;
  readonly #ports: WebTokensPorts;
  readonly #keys: Keys;
  readonly #jose: Jose;
  readonly #verified = new Map<string, VerifiedToken>();

  /** Loads the keys. Rejects with SERVER_START_REFUSED if they are missing or unusable. */
  static async open(options: WebTokenOptions, ports: WebTokensPorts): Promise<WebTokens> {
    if (options.unknown.length > 0) {
      ports.logger.warn('unknown JWT options', { keys: options.unknown });
    }
    try {
      const keys = await readKeys(options, ports);
      const tokens = new WebTokens(options, ports, { keys, jose: await import('jose') });
      await tokens.#tryKeys();
      return tokens;
    } catch (error) {
      throw startError(`--auth-token: ${messageOf(error)}`, error);
    }
  }

  private constructor(
    options: WebTokenOptions,
    ports: WebTokensPorts,
    { keys, jose }: { readonly keys: Keys; readonly jose: Jose },
  ) {
    this.#options = options;
    this.#ports = ports;
    this.#keys = keys;
    this.#jose = jose;
  }

  find(token: string, done: (identity: Identity | undefined) => void): void {
    const cached = this.#verified.get(token);
    if (cached === undefined) void this.#verify(token).then(done);
    else done(cached.expiryMs > this.#ports.clock.wallMs() ? cached.identity : undefined);
  }

  async sign({ username, revision }: Identity): Promise<string> {
    const { signing } = this.#keys;
    if (signing === undefined) {
      throw new AuthError('AUTH_VERIFY_ONLY', 'token signing attempted with verify-only key');
    }
    const expiryMs = this.#ports.clock.wallMs() + this.#options.ttlMs;
    return new this.#jose.SignJWT({ username, revision })
      .setProtectedHeader({ alg: this.#options.signMethod, typ: 'JWT' })
      .setExpirationTime(Math.floor(expiryMs / 1000))
      .sign(signing);
  }

  async #verify(token: string): Promise<Identity | undefined> {
    try {
      const { payload } = await this.#jose.jwtVerify(token, this.#keys.verifying, {
        algorithms: [this.#options.signMethod],
        currentDate: new Date(this.#ports.clock.wallMs()),
      });
      const identity = identityIn(payload);
      if (identity === undefined)
        return this.#logInvalid('the token has no valid username and revision claims');
      const expiryMs = payload.exp === undefined ? Infinity : payload.exp * 1000;
      this.#cache(token, { identity, expiryMs });
      return identity;
    } catch (error) {
      return this.#logInvalid(error);
    }
  }

  /** Logs at debug level, since unauthenticated clients could otherwise flood the server log. */
  #logInvalid(error: unknown): undefined {
    this.#ports.logger.debug('failed to parse a JWT token', { error });
  }

  #cache(token: string, cached: VerifiedToken): void {
    this.#verified.set(token, cached);
    if (this.#verified.size <= TOKENS_SEEN_MAX) return;
    for (const [oldest] of this.#verified) {
      this.#verified.delete(oldest);
      return;
    }
  }

  /**
   * Signs and verifies a test token. A well-formed key may still not suit the signing method: it
   * may be too short, or on the wrong curve.
   */
  async #tryKeys(): Promise<void> {
    if (this.#keys.signing === undefined) return;
    await this.#jose.jwtVerify(
      await this.sign({ username: '', revision: 0 }),
      this.#keys.verifying,
      {
        currentDate: new Date(0),
      },
    );
  }
}

/**
 * The identity in a token's claims; undefined if `username` or `revision` is missing or invalid.
 */
function identityIn(claims: Readonly<Record<string, unknown>>): Identity | undefined {
  const { username, revision } = claims;
  if (typeof username !== 'string' || typeof revision !== 'number') return undefined;
  return revision >= 0 ? { username, revision: Math.trunc(revision) } : undefined;
}

/** Key types by the prefix of the signing method. `HS*` has none: its key is a shared secret. */
const KEY_TYPES: Readonly<Record<string, string>> = {
  RS: 'rsa',
  PS: 'rsa',
  ES: 'ec',
  Ed: 'ed25519',
};

async function readKeys(
  options: WebTokenOptions,
  { readFile }: Pick<WebTokensPorts, 'readFile'>,
): Promise<Keys> {
  /** The contents of a file; undefined for no path, or an empty file. */
  const read = async (path: string): Promise<Buffer | undefined> => {
    if (path === '') return undefined;
    const contents = await readFile(path);
    return contents.length === 0 ? undefined : contents;
  };
  const { signMethod, publicKeyPath, privateKeyPath } = options;
  const [publicPem, privatePem] = await Promise.all([read(publicKeyPath), read(privateKeyPath)]);
  const type = KEY_TYPES[signMethod.slice(0, 2)];
  if (type === undefined) {
    if (privatePem === undefined) throw startError('auth: missing key data');
    return { signing: privatePem, verifying: privatePem };
  }
  const signing = privatePem === undefined ? undefined : createPrivateKey(privatePem);
  const given = publicPem === undefined ? undefined : createPublicKey(publicPem);
  const verifying = signing === undefined ? given : createPublicKey(signing);
  if (verifying === undefined) throw startError('auth: missing key data');
  if (given !== undefined && !given.equals(verifying)) {
    throw startError("auth: public and private keys don't match");
  }
  if (verifying.asymmetricKeyType !== type) {
    throw startError(
      `a key of type ${verifying.asymmetricKeyType} cannot be used with sign-method ${signMethod}`,
    );
  }
  return { signing, verifying };
}

function startError(reason: string, cause?: unknown): ServerError {
  return new ServerError('SERVER_START_REFUSED', reason, cause);
}
