/** Maps the Go cipher suite names that `--cipher-suites` accepts to OpenSSL's names. */
import { ConfigError } from '../errors.ts';
import { quoted } from '../go-values.ts';
import { choiceHint } from '../value-hints.ts';

/** The TLS 1.3 suites, in Go's order. They are always enabled, regardless of the flag. */
const TLS13_SUITES = [
  'TLS_AES_128_GCM_SHA256',
  'TLS_AES_256_GCM_SHA384',
  'TLS_CHACHA20_POLY1305_SHA256',
] as const;

/** The default TLS 1.2 suites, in Go's order of preference. */
const DEFAULT_SUITES = [
  'TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256',
  'TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256',
  'TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384',
  'TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384',
  'TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256',
  'TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256',
  'TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA',
  'TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA',
  'TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA',
  'TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA',
] as const;

/** Go name to OpenSSL name, for TLS 1.2. Undefined if Node's OpenSSL lacks the suite. */
const TLS12_SUITES: ReadonlyMap<string, string | undefined> = new Map([
  ['TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256', 'ECDHE-ECDSA-AES128-GCM-SHA256'],
  ['TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256', 'ECDHE-RSA-AES128-GCM-SHA256'],
  ['TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384', 'ECDHE-ECDSA-AES256-GCM-SHA384'],
  ['TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384', 'ECDHE-RSA-AES256-GCM-SHA384'],
  ['TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256', 'ECDHE-ECDSA-CHACHA20-POLY1305'],
  ['TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256', 'ECDHE-RSA-CHACHA20-POLY1305'],
  // The names that Go used before 1.14 for the two suites above.
  ['TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305', 'ECDHE-ECDSA-CHACHA20-POLY1305'],
  ['TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305', 'ECDHE-RSA-CHACHA20-POLY1305'],
  ['TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA', 'ECDHE-ECDSA-AES128-SHA'],
  ['TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA', 'ECDHE-RSA-AES128-SHA'],
  ['TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA', 'ECDHE-ECDSA-AES256-SHA'],
  ['TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA', 'ECDHE-RSA-AES256-SHA'],
  // Go lists these as insecure, but accepts them.
  ['TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256', 'ECDHE-ECDSA-AES128-SHA256'],
  ['TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256', 'ECDHE-RSA-AES128-SHA256'],
  ['TLS_RSA_WITH_AES_128_GCM_SHA256', 'AES128-GCM-SHA256'],
  ['TLS_RSA_WITH_AES_256_GCM_SHA384', 'AES256-GCM-SHA384'],
  ['TLS_RSA_WITH_AES_128_CBC_SHA256', 'AES128-SHA256'],
  ['TLS_RSA_WITH_AES_128_CBC_SHA', 'AES128-SHA'],
  ['TLS_RSA_WITH_AES_256_CBC_SHA', 'AES256-SHA'],
  ['TLS_RSA_WITH_3DES_EDE_CBC_SHA', undefined],
  ['TLS_ECDHE_RSA_WITH_3DES_EDE_CBC_SHA', undefined],
  ['TLS_RSA_WITH_RC4_128_SHA', undefined],
  ['TLS_ECDHE_ECDSA_WITH_RC4_128_SHA', undefined],
  ['TLS_ECDHE_RSA_WITH_RC4_128_SHA', undefined],
]);

/** Every name that `--cipher-suites` accepts; the same set as in etcd. */
export const CIPHER_SUITE_NAMES: readonly string[] = [...TLS13_SUITES, ...TLS12_SUITES.keys()];

/** RFC 9113 requires one of these suites, and Go does not serve HTTP/2 without one. */
const HTTP2_SUITES: readonly string[] = [
  'TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256',
  'TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256',
];

/** Throws CONFIG_INVALID for a name that Go does not know. */
export function checkCipherSuites(names: readonly string[]): void {
  const unknown = names.find((name) => !CIPHER_SUITE_NAMES.includes(name));
  if (unknown === undefined) return;
  throw new ConfigError(
    'CONFIG_INVALID',
    `unexpected TLS cipher suite ${quoted(unknown)}`,
  ).withHint(choiceHint(CIPHER_SUITE_NAMES, unknown));
}

/** Whether these suites allow HTTP/2 over TLS 1.2. An empty list means the default suites. */
export function allowHttp2(names: readonly string[]): boolean {
  return names.length === 0 || names.some((name) => HTTP2_SUITES.includes(name));
}

/** The suites in `names` that Go supports but Node's OpenSSL does not. */
export function missingCipherSuites(names: readonly string[]): string[] {
  return names.filter((name) => TLS12_SUITES.has(name) && TLS12_SUITES.get(name) === undefined);
}

/** Allows RSA keys of 1,024 bits, as Go does. Node's default level does not. */
const SECURITY_LEVEL = '@SECLEVEL=1';

/** Converts Go suite names to Node's `ciphers` option, in order. Empty means the default suites. */
export function openSslCiphers(names: readonly string[]): string {
  const chosen = names.length === 0 ? DEFAULT_SUITES : names;
  const suites = chosen
    .map((name) => TLS12_SUITES.get(name))
    .filter((suite) => suite !== undefined);
  // OpenSSL reads the security level from the TLS 1.2 list, which then must not be empty.
  const level = suites.length === 0 ? [] : [SECURITY_LEVEL];
  return [...TLS13_SUITES, ...new Set(suites), ...level].join(':');
}
