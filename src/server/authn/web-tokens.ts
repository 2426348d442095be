/**
 * JSON web tokens, as members of etcd sign and read them. A token holds a user's name, and the auth
 * revision at which the user logged in. Any holder of the key can make one; members share nothing but
 * the key.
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

/** Number of tokens that are remembered as good, so that their signature is checked only once. */
export const TOKENS_SEEN_MAX = 10_000;

type Jose = typeof jose;
type Key = KeyObject | Uint8Array;

interface Keys {
  /** The key to sign with; undefined for a member that only reads tokens. */
  readonly signing: Key | undefined;
  readonly reading: Key;
}

interface SeenToken {
  readonly identity: Identity;
  readonly expiryMs: number;
}

export interface WebTokensPorts {
  readonly clock: Clock;
  readonly logger: Logger;
  /** Reads a file of keys. */
  readonly readFile: (path: string) => Promise<Buffer>;
}

/**
 * The tokens that `--auth-token` asks for; undefined for simple ones, which members keep in memory.
 * Rejects with SERVER_START_REFUSED.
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
  readonly #seen = new Map<string, SeenToken>();

  /**
   * Reads the keys. Rejects with SERVER_START_REFUSED for keys that tokens cannot be made or read
   * with.
   */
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
      throw refused(`--auth-token: ${messageOf(error)}`, error);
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
    const seen = this.#seen.get(token);
    if (seen === undefined) void this.#read(token).then(done);
    else done(seen.expiryMs > this.#ports.clock.wallMs() ? seen.identity : undefined);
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

  async #read(token: string): Promise<Identity | undefined> {
    try {
      const { payload } = await this.#jose.jwtVerify(token, this.#keys.reading, {
        algorithms: [this.#options.signMethod],
        currentDate: new Date(this.#ports.clock.wallMs()),
      });
      const identity = identityIn(payload);
      if (identity === undefined)
        return this.#refuse('the token has no valid username and revision claims');
      const expiryMs = payload.exp === undefined ? Infinity : payload.exp * 1000;
      this.#remember(token, { identity, expiryMs });
      return identity;
    } catch (error) {
      return this.#refuse(error);
    }
  }

  /** Logs a bad token, but below the default level: anybody can send any number of them. */
  #refuse(error: unknown): undefined {
    this.#ports.logger.debug('failed to parse a JWT token', { error });
  }

  #remember(token: string, seen: SeenToken): void {
    this.#seen.set(token, seen);
    if (this.#seen.size <= TOKENS_SEEN_MAX) return;
    for (const [oldest] of this.#seen) {
      this.#seen.delete(oldest);
      return;
    }
  }

  /**
   * Makes and reads one token as a trial. A sound key may still not fit the method: it may be too
   * short, or of another curve.
   */
  async #tryKeys(): Promise<void> {
    if (this.#keys.signing === undefined) return;
    await this.#jose.jwtVerify(await this.sign({ username: '', revision: 0 }), this.#keys.reading, {
      currentDate: new Date(0),
    });
  }
}

/** The user that the claims of a token name; undefined if they do not name one. */
function identityIn(claims: Readonly<Record<string, unknown>>): Identity | undefined {
  const { username, revision } = claims;
  if (typeof username !== 'string' || typeof revision !== 'number') return undefined;
  return revision >= 0 ? { username, revision: Math.trunc(revision) } : undefined;
}

/**
 * Types of key by the first letters of the signature method; there is none for `HS*`, where the key
 * is a secret.
 */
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
    if (privatePem === undefined) throw refused('auth: missing key data');
    return { signing: privatePem, reading: privatePem };
  }
  const signing = privatePem === undefined ? undefined : createPrivateKey(privatePem);
  const given = publicPem === undefined ? undefined : createPublicKey(publicPem);
  const reading = signing === undefined ? given : createPublicKey(signing);
  if (reading === undefined) throw refused('auth: missing key data');
  if (given !== undefined && !given.equals(reading)) {
    throw refused("auth: public and private keys don't match");
  }
  if (reading.asymmetricKeyType !== type) {
    throw refused(
      `a key of type ${reading.asymmetricKeyType} cannot be used with sign-method ${signMethod}`,
    );
  }
  return { signing, reading };
}

function refused(reason: string, cause?: unknown): ServerError {
  return new ServerError('SERVER_START_REFUSED', reason, cause);
}
