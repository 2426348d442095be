/** Generates the self-signed certificate for `--auto-tls` and `--peer-auto-tls`. */
import { KeyObject, randomBytes, webcrypto } from 'node:crypto';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { resolve } from 'node:path';
import { messageOf } from '../../../base/error-text.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import type { CertificateFiles } from '../../../member/config/tls/tls-config.ts';
import { TlsError } from './tls-error.ts';
import type {} from './webcrypto.d.ts';

export interface SelfSignedOptions {
  readonly folder: string;
  /** Names and addresses that the certificate is to be valid for. */
  readonly hosts: readonly string[];
  readonly years: number;
}

const YEAR_MS = 365 * 24 * 60 * 60 * 1000;
const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-521', hash: 'SHA-512' };

/**
 * Returns the certificate and key files in `options.folder`, generating them if they are missing.
 * An existing certificate is reused even if it has expired. Rejects with TLS_SELF_SIGNED.
 */
export async function selfSigned(
  options: SelfSignedOptions,
  logger: Logger,
): Promise<CertificateFiles> {
  const { certFile, keyFile } = pathsOf(options);
  if (existingSelfSigned(options) !== undefined) return { certFile, keyFile };
  const startMs = Date.now();
  const endMs = startMs + options.years * YEAR_MS;
  logger.warn('automatically generate certificates', {
    'certificate-validity-bound-not-after': new Date(endMs).toISOString(),
  });
  try {
    const { certificate, key } = await makePair(options.hosts, startMs, endMs);
    mkdirSync(options.folder, { recursive: true, mode: 0o700 });
    writeFileSync(certFile, certificate, { mode: 0o644 });
    logger.info('created cert file', { path: certFile });
    writeFileSync(keyFile, key, { mode: 0o600 });
    logger.info('created key file', { path: keyFile });
  } catch (error) {
    throw new TlsError('TLS_SELF_SIGNED', `cannot generate cert: ${messageOf(error)}`, error);
  }
  return { certFile, keyFile };
}

/** The certificate and key files generated at an earlier startup, if both exist. */
export function existingSelfSigned(options: SelfSignedOptions): CertificateFiles | undefined {
  const files = pathsOf(options);
  return existsSync(files.certFile) && existsSync(files.keyFile) ? files : undefined;
}

function pathsOf({ folder }: SelfSignedOptions): CertificateFiles {
  return { certFile: resolve(folder, 'cert.pem'), keyFile: resolve(folder, 'key.pem') };
}

/** Generates a certificate and key in the PEM formats that etcd writes. */
async function makePair(
  hosts: readonly string[],
  startMs: number,
  endMs: number,
): Promise<{ readonly certificate: string; readonly key: string }> {
  // Loaded only when needed, since loading takes 90 ms.
  await import('reflect-metadata');
  const x509 = await import('@peculiar/x509');
  const keys = await webcrypto.subtle.generateKey(ALGORITHM, true, ['sign', 'verify']);
  const { digitalSignature, keyEncipherment, cRLSign } = x509.KeyUsageFlags;
  const names = [...new Set(hosts)].map(
    (value) => ({ type: isIP(value) === 0 ? 'dns' : 'ip', value }) as const,
  );
  const certificate = await x509.X509CertificateGenerator.createSelfSigned(
    {
      // A positive number of at most the 20 bytes that RFC 5280 allows.
      serialNumber: `00${randomBytes(16).toString('hex')}`,
      name: 'O=etcd',
      notBefore: new Date(startMs),
      notAfter: new Date(endMs),
      keys,
      signingAlgorithm: ALGORITHM,
      extensions: [
        new x509.KeyUsagesExtension(digitalSignature | keyEncipherment | cRLSign, true),
        new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.serverAuth]),
        new x509.BasicConstraintsExtension(true, undefined, true),
        await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
        ...(names.length === 0 ? [] : [new x509.SubjectAlternativeNameExtension(names)]),
      ],
    },
    webcrypto,
  );
  return {
    certificate: `${certificate.toString('pem')}\n`,
    key: KeyObject.from(keys.privateKey).export({ type: 'sec1', format: 'pem' }).toString(),
  };
}
