/** Checks the files that the flags name, other than the member's data. */
import { X509Certificate } from 'node:crypto';
import { accessSync, constants, existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import type { Config } from '../../member/config/config.ts';
import { ConfigError } from '../../member/config/errors.ts';
import { JOURNAL } from '../../member/config/log-options.ts';
import type { TlsConfig } from '../../member/config/tls/tls-config.ts';
import { openClientTls, openMetricsTls } from '../../server/net/member-listeners.ts';
import { warningTimeMs } from '../../server/net/tls/certificate-expiry.ts';
import { existingSelfSigned } from '../../server/net/tls/self-signed.ts';
import type { ServerTls } from '../../server/net/tls/server-tls.ts';
import { dnsResolver } from '../../server/platform/dns/dns-resolver.ts';
import { otherOwner } from '../../server/platform/files/other-owner.ts';
import { type Prepared, prepare } from '../start/prepare.ts';
import { walDirectory } from '../start/storage.ts';
import type { Report } from './report.ts';

const PEM_CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

/** Reads certificates, token keys and rate limits as a start does. */
export async function checkFiles(given: Config, report: Report): Promise<Prepared | undefined> {
  const config = {
    ...given,
    clientTls: unlessGenerated(given.clientTls),
    peerTls: { ...given.peerTls, accepting: unlessGenerated(given.peerTls.accepting) },
  };
  await report.check('client certificate', async () => {
    const tls = await openClientTls(config, report.logger);
    checkCertificate(tls ?? (await openMetricsTls(config, report.logger)), 'client', report);
  });
  return report.check('peer certificate, keys or rate limits', async () => {
    const prepared = await prepare(config, report.logger, dnsResolver);
    checkCertificate(prepared.peerTls.accepting, 'peer', report);
    return prepared;
  });
}

/** Leaves out a self-signed certificate that a start would have to write. */
function unlessGenerated(tls: TlsConfig | undefined): TlsConfig | undefined {
  if (tls?.certificate.from !== 'self-signed') return tls;
  return existingSelfSigned(tls.certificate) && tls;
}

/** A member starts with an expired certificate or an unreadable CRL, but nobody can connect to it. */
function checkCertificate(tls: ServerTls | undefined, port: string, report: Report): void {
  if (tls === undefined) return;
  tls.revoked();
  if (tls.config.requiresClientCert) checkCas(tls.config.trustedCaFile, port, report);
  const certificate = new X509Certificate(tls.credentials().cert);
  const { validFrom, validTo } = certificate;
  const text = `${port} certificate: ${tls.files.certFile} is valid from ${validFrom} to ${validTo}`;
  const isValid = Date.parse(validTo) > Date.now() && Date.parse(validFrom) <= Date.now();
  // A generated self-signed certificate is never verified.
  if (!isValid && tls.config.certificate.from === 'files') report.error(text);
  else if (warningTimeMs(certificate) < Date.now()) report.warn(text);
  else report.ok(text);
}

/** A bundle may keep an expired CA beside its successor. */
function checkCas(path: string, port: string, report: Report): void {
  if (path === '') return;
  const cas = readFileSync(path, 'utf8').match(PEM_CERTIFICATE);
  if (cas?.every((pem) => Date.parse(new X509Certificate(pem).validTo) < Date.now()) === true)
    report.error(`${port} certificate: every CA in ${path} has expired`);
}

/** Throws unless this user may write, or create, everything that a start writes. */
export function checkPermissions(config: Config, report: Report): void {
  const owner = otherOwner(resolve(config.dataDir, 'member'));
  if (owner !== undefined)
    report.warn(
      `permissions: checked for root, but the data belongs to user ${owner}; run this as the member's user`,
    );
  checkBackendPermissions(resolve(config.dataDir, 'member/kv'));
  const wal = walDirectory(config);
  const directories = ['member', 'member/snap'].map((name) => resolve(config.dataDir, name));
  const generated = [config.clientTls, config.peerTls.accepting].flatMap((tls) =>
    tls?.certificate.from === 'self-signed' && unlessGenerated(tls) === undefined
      ? [resolve(tls.certificate.folder)]
      : [],
  );
  for (let path of [...directories, wal, ...walSegments(config).slice(-1), ...generated]) {
    while (!existsSync(path)) path = dirname(path);
    accessSync(path, constants.W_OK);
  }
  const logs = [...config.logOutputs, config.auditLog?.path ?? 'stderr'];
  for (const path of logs.filter(
    (output) => !['default', 'stderr', 'stdout', JOURNAL].includes(output),
  )) {
    if (existsSync(path) && statSync(path).isDirectory())
      throw new ConfigError('CONFIG_INVALID', `${path} is a directory`);
    accessSync(existsSync(path) ? path : dirname(path), constants.W_OK);
  }
}

/** The paths, oldest first. */
export function walSegments(config: Config): string[] {
  const wal = walDirectory(config);
  const names = existsSync(wal) ? readdirSync(wal).filter((name) => name.endsWith('.wal')) : [];
  return names.sort().map((name) => resolve(wal, name));
}

/** An earlier start or an offline command may have run as another user. */
function checkBackendPermissions(directory: string): void {
  if (!existsSync(directory)) return;
  accessSync(directory, constants.W_OK);
  for (const entry of readdirSync(directory, { withFileTypes: true })) {
    const path = resolve(directory, entry.name);
    try {
      if (entry.isDirectory()) checkBackendPermissions(path);
      else accessSync(path, constants.R_OK);
    } catch (error) {
      // A running member deletes files at any time.
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    }
  }
}
