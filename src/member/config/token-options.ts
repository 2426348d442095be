/** Reads `--auth-token`: the kind of tokens that users get when they log in, and its options. */
import { ConfigError } from './errors.ts';
import { nanosecondsToMs, quoted, readDuration } from './go-values.ts';
import { durationHint } from './value-hints.ts';

/** The JWT signing algorithms, by their `alg` names. */
const SIGN_METHODS =
  'RS256 RS384 RS512 PS256 PS384 PS512 ES256 ES384 ES512 HS256 HS384 HS512 EdDSA'.split(' ');

export interface WebTokenOptions {
  readonly signMethod: string;
  /** Paths to PEM files, or empty. With `HS*`, the private key file holds the shared secret. */
  readonly publicKeyPath: string;
  readonly privateKeyPath: string;
  readonly ttlMs: number;
  /** Names of unknown options, which are ignored. */
  readonly unknown: readonly string[];
}

export type TokenOptions =
  | { readonly kind: 'simple' }
  /** No tokens are issued: users can authenticate only with client certificates. */
  | { readonly kind: 'none' }
  | { readonly kind: 'jwt'; readonly jwt: WebTokenOptions };

const TTL_DEFAULT_MS = 300_000;

/**
 * Parses a value such as `simple` or `jwt,sign-method=RS256,priv-key=app.pem`. Throws
 * CONFIG_INVALID, with a message that includes etcd's.
 */
export function tokenOptions(text: string): TokenOptions {
  const [kind = '', ...pairs] = text.split(',');
  const options = new Map<string, string>();
  for (const pair of pairs) {
    const [name = '', value, ...rest] = pair.split('=');
    if (value === undefined || rest.length > 0) throw invalid(`${quoted(pair)} is not name=value`);
    if (options.has(name)) throw invalid(`${name} is given twice`);
    options.set(name, value);
  }
  if (kind === 'simple') return { kind };
  if (kind === '') return { kind: 'none' };
  if (kind !== 'jwt') {
    const hint = 'expected simple, or jwt with its options: jwt,sign-method=RS256,priv-key=FILE';
    throw invalid(`unknown token type ${quoted(kind)}`).withHint(hint);
  }
  return { kind, jwt: webTokenOptions(options) };
}

function webTokenOptions(options: Map<string, string>): WebTokenOptions {
  const take = (name: string): string => {
    const value = options.get(name) ?? '';
    options.delete(name);
    return value;
  };
  const signMethod = take('sign-method');
  if (!SIGN_METHODS.includes(signMethod)) {
    throw invalid(`sign-method is ${quoted(signMethod)}, not one of ${SIGN_METHODS.join(', ')}`);
  }
  return {
    signMethod,
    publicKeyPath: take('pub-key'),
    privateKeyPath: take('priv-key'),
    ttlMs: ttlMs(take('ttl')),
    unknown: [...options.keys()],
  };
}

function ttlMs(text: string): number {
  if (text === '') return TTL_DEFAULT_MS;
  try {
    return nanosecondsToMs(readDuration(text));
  } catch {
    throw invalid(`ttl is not a duration: ${quoted(text)}`).withHint(durationHint(text));
  }
}

function invalid(reason: string): ConfigError {
  return new ConfigError('CONFIG_INVALID', `--auth-token: auth: invalid auth options: ${reason}`);
}
