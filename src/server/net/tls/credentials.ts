/**
 * Certificate, key and trusted authorities of one side of TLS: read from PEM files, checked, and
 * handed to Node. The texts of errors are Go's, which etcd logs.
 */
import { constants, createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto';
import { createSecureContext, type SecureContextOptions } from 'node:tls';
import { messageOf } from '../../../base/error-text.ts';
import { openSslCiphers } from '../../config/cipher-suites.ts';
import type { TlsRules } from '../../config/tls-config.ts';
import { AuthorityPool } from './authority-pool.ts';
import { parseCertificate } from './parsed-certificate.ts';
import { pemBlocks } from './pem.ts';
import { TlsError } from './tls-error.ts';

/** The certificate that one side of TLS shows, and the authorities that it trusts. */
export interface Credentials {
  /** Our certificate, then those of the authorities between it and a root, as PEM. */
  readonly cert: string;
  readonly key: string;
  /** The authorities of the file as PEM, to be named to clients that look for a certificate. */
  readonly ca?: string[];
  /** The same, to judge by; undefined: those that the system trusts. */
  readonly trusted?: AuthorityPool;
}

/**
 * Credentials from the contents of three PEM files; `authorities` may be left out. Throws
 * TLS_CREDENTIALS when they cannot be read, or do not belong together.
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

/** The certificates in a PEM file of trusted authorities. Throws TLS_CREDENTIALS. */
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

function certificatesOf(contents: Buffer): X509Certificate[] {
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

/** Has OpenSSL judge the credentials now: it refuses, for instance, keys that are too short. */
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
 * Node's options for a connection of either side, by the flags and the files. No session is ever
 * resumed, so that each connection is judged by the files as they are when it comes.
 */
export function contextOptions(
  rules: TlsRules,
  { cert, key, ca = [] }: Partial<Credentials>,
): SecureContextOptions {
  return {
    cert,
    key,
    // Without a list OpenSSL would read the authorities that Node comes with, for nothing.
    ca,
    minVersion: rules.minVersion,
    maxVersion: rules.maxVersion,
    ciphers: openSslCiphers(rules.cipherSuites),
    secureOptions: constants.SSL_OP_NO_TICKET | constants.SSL_OP_NO_RENEGOTIATION,
  };
}
