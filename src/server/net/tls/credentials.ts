/**
 * Loads and validates a certificate, its key and the trusted CAs from PEM files. Error messages
 * match Go's, which etcd logs.
 */
import { constants, createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto';
import { createSecureContext, type SecureContextOptions } from 'node:tls';
import { messageOf } from '../../../base/error-text.ts';
import { openSslCiphers } from '../../../member/config/tls/cipher-suites.ts';
import type { TlsRules } from '../../../member/config/tls/tls-config.ts';
import { AuthorityPool } from './authority-pool.ts';
import { parseCertificate } from './parsed-certificate.ts';
import { pemBlocks } from './pem.ts';
import { TlsError } from './tls-error.ts';

/** The certificate that a TLS endpoint presents, and the CAs that it trusts. */
export interface Credentials {
  /** The leaf certificate followed by its intermediate CAs, as PEM. */
  readonly cert: string;
  readonly key: string;
  /** The trusted CAs as PEM. Their names are sent to clients, to help them pick a certificate. */
  readonly ca?: string[];
  /** The trusted CAs, parsed for verification. Undefined means the system's CAs. */
  readonly trusted?: AuthorityPool;
}

/**
 * Parses the contents of the certificate, key and optional CA files. Throws TLS_CREDENTIALS if they
 * are malformed or the key does not match the certificate.
 */
export function readCredentials(
  certificate: Buffer,
  key: Buffer,
  authorities: Buffer | undefined,
): Credentials {
  const chain = certificatesOf(certificate);
  const [leaf] = chain;
  if (leaf === undefined) {
    throw invalid('tls: failed to find any PEM data in certificate input');
  }
  const parsedKey = privateKeyOf(key);
  if (parsedKey.asymmetricKeyType !== leaf.publicKey.asymmetricKeyType) {
    throw invalid('tls: private key type does not match public key type');
  }
  if (!leaf.checkPrivateKey(parsedKey)) {
    throw invalid('tls: private key does not match public key');
  }
  const credentials = {
    cert: chain.map(String).join(''),
    key: parsedKey.export({ type: 'pkcs8', format: 'pem' }).toString(),
    ...(authorities === undefined ? {} : readAuthorities(authorities)),
  };
  checkUsable(credentials);
  return credentials;
}

/** Parses a PEM bundle of trusted CAs. Throws TLS_CREDENTIALS. */
export function readAuthorities(
  authorities: Buffer,
): Required<Pick<Credentials, 'ca' | 'trusted'>> {
  const all = certificatesOf(authorities);
  if (all.length === 0) throw invalid('the trusted CA file holds no certificate');
  try {
    return { ca: all.map(String), trusted: new AuthorityPool(all.map(parseCertificate)) };
  } catch (error) {
    throw invalid('x509: malformed certificate', error);
  }
}

/** Throws TLS_CREDENTIALS. */
export function certificatesOf(contents: Buffer): X509Certificate[] {
  try {
    return pemBlocks(contents)
      .filter(({ label }) => label === 'CERTIFICATE')
      .map(({ text }) => new X509Certificate(text));
  } catch (error) {
    throw invalid('x509: malformed certificate', error);
  }
}

function privateKeyOf(contents: Buffer): KeyObject {
  const block = pemBlocks(contents).find(({ label }) => label.endsWith('PRIVATE KEY'));
  if (block === undefined) throw invalid('tls: failed to find any PEM data in key input');
  try {
    return createPrivateKey(block.text);
  } catch (error) {
    throw invalid('tls: failed to parse private key', error);
  }
}

/** Fails early on credentials that OpenSSL rejects, such as keys that are too short. */
function checkUsable({ cert, key, ca = [] }: Credentials): void {
  try {
    createSecureContext({ cert, key, ca, ciphers: openSslCiphers([]) });
  } catch (error) {
    throw invalid(`tls: ${messageOf(error)}`, error);
  }
}

function invalid(message: string, cause?: unknown): TlsError {
  return new TlsError('TLS_CREDENTIALS', message, cause);
}

/**
 * Node's TLS options for a client or server. Session resumption is disabled, so that every
 * connection is verified against the current files.
 */
export function contextOptions(
  rules: TlsRules,
  { cert, key, ca = [] }: Partial<Credentials>,
): SecureContextOptions {
  return {
    cert,
    key,
    // Without an explicit list, OpenSSL would needlessly load Node's bundled CAs.
    ca,
    minVersion: rules.minVersion,
    maxVersion: rules.maxVersion,
    ciphers: openSslCiphers(rules.cipherSuites),
    secureOptions: constants.SSL_OP_NO_TICKET | constants.SSL_OP_NO_RENEGOTIATION,
  };
}
