/**
 * Judges the certificate of a client after the handshake: whether it is trusted, allowed and not
 * revoked, whose name it bears, and whether it is valid for the address it is shown from.
 */
import type { X509Certificate } from 'node:crypto';
import { reverse } from 'node:dns/promises';
import type { TLSSocket } from 'node:tls';
import { messageOf } from '../../../base/error-text.ts';
import { addressesOf } from '../../platform/shared-lookup.ts';
import { NO_CERTIFICATE } from './handshake-failure.ts';
import type { ServerTls } from './server-tls.ts';
import { shownCertificates } from './shown-certificates.ts';
import {
  commonName,
  isAllowed,
  isValidFor,
  NOT_ALLOWED,
  notValidFor,
  plainAddress,
  subjectNames,
} from './subject-names.ts';
import { ALERTS, RefusedCertificate } from './tls-error.ts';
import { checkTrust } from './trusted-chain.ts';

/** A client that may connect. */
export interface Client {
  readonly certificate: X509Certificate;
  /** The user that the certificate names; undefined without `--client-cert-auth`. */
  readonly commonName: string | undefined;
}

/**
 * The client of a connection; undefined where clients need no certificate. Throws TLS_REFUSED for a
 * client that may not connect, and another TlsError when the revocation list cannot be read.
 */
export function identifyClient(
  connection: TLSSocket,
  tls: ServerTls,
  nowMs: number,
): Client | undefined {
  if (!tls.config.requiresClientCert) return undefined;
  const shown = shownCertificates(connection);
  const [certificate] = shown;
  if (certificate === undefined) {
    const isNew = connection.getProtocol() === 'TLSv1.3';
    const alert = isNew ? ALERTS.certificateRequired : ALERTS.handshakeFailure;
    throw new RefusedCertificate(NO_CERTIFICATE, alert);
  }
  checkTrust(shown, { trusted: tls.trusted(), side: 'client', nowMs });
  if (!isAllowed(certificate, tls.config)) throw new RefusedCertificate(NOT_ALLOWED);
  checkRevocation(shown, tls.revoked());
  const isNamed = tls.config.clientCertAuth;
  return { certificate, commonName: isNamed ? commonName(certificate) : undefined };
}

/** Refuses who shows a revoked certificate, its own or an authority's above it, roots aside. */
function checkRevocation(shown: readonly X509Certificate[], revoked: ReadonlySet<string>): void {
  const found = shown.find(
    ({ serialNumber, subject, issuer }, at) =>
      revoked.has(serialNumber) && (at === 0 || subject !== issuer),
  );
  if (found === undefined) return;
  const serial = found.serialNumber.toLowerCase();
  throw new RefusedCertificate(`transport: certificate serial ${serial} revoked`, ALERTS.revoked);
}

/** Look-ups of hosts at name servers. Both methods reject when there is no answer. */
export interface Hosts {
  /** The names of an address, without the dot at their end. */
  namesOf(address: string): Promise<readonly string[]>;
  addressesOf(name: string): Promise<readonly string[]>;
}

export const systemHosts: Hosts = {
  namesOf: async (address) => (await reverse(address)).map((name) => name.replace(/\.$/, '')),
  addressesOf,
};

/**
 * Checks that a certificate is valid for `address`, where it is shown from: etcd's check of peers.
 * A peer's key that was stolen is then of no use elsewhere, as long as name servers can be trusted.
 *
 * A certificate without alternative names passes. In others one must be the address itself, a name
 * that resolves to it, or a name (also `*.example.com`) that a reverse lookup of it gives. Rejects
 * with TLS_REFUSED, or throws that if no lookup can help; undefined if none is needed.
 */
export function checkAddress(
  certificate: X509Certificate,
  address: string,
  hosts: Hosts,
): Promise<void> | undefined {
  const names = subjectNames(certificate);
  const { dnsNames, ipAddresses } = names;
  if (dnsNames.length === 0 && ipAddresses.length === 0) return undefined;
  const from = plainAddress(address);
  if (isValidFor(from, names)) return undefined;
  if (dnsNames.length === 0) throw new RefusedCertificate(notValidFor(from, names));
  return checkNames(from, dnsNames, hosts);
}

async function checkNames(from: string, dnsNames: readonly string[], hosts: Hosts): Promise<void> {
  const found = await isNamed(from, dnsNames, hosts);
  if (found.isNamed) return;
  const list = dnsNames.map((name) => JSON.stringify(name)).join(' ');
  const reason = found.problem === undefined ? '' : ` (${found.problem})`;
  throw new RefusedCertificate(`tls: "${from}" does not match any of DNSNames [${list}]${reason}`);
}

interface Found {
  readonly isNamed: boolean;
  /** The error of the last lookup that failed. */
  readonly problem: string | undefined;
}

/** Whether one of the names belongs to the address `from`, by a lookup in either direction. */
async function isNamed(from: string, dnsNames: readonly string[], hosts: Hosts): Promise<Found> {
  const endings = dnsNames.filter((name) => name.startsWith('*.')).map((name) => name.slice(1));
  const names = dnsNames.filter((name) => !name.startsWith('*.'));
  const told = await answered(hosts.namesOf(from));
  const isOurs = (name: string): boolean =>
    names.includes(name) || endings.some((ending) => name.endsWith(ending));
  if (told.list.some(isOurs)) return { isNamed: true, problem: undefined };
  let { problem } = told;
  for (const name of names) {
    const { list, problem: failure } = await answered(hosts.addressesOf(name));
    if (list.some((address) => plainAddress(address) === from)) {
      return { isNamed: true, problem: undefined };
    }
    problem = failure ?? problem;
  }
  return { isNamed: false, problem };
}

async function answered(
  question: Promise<readonly string[]>,
): Promise<{ readonly list: readonly string[]; readonly problem: string | undefined }> {
  try {
    return { list: await question, problem: undefined };
  } catch (error) {
    return { list: [], problem: messageOf(error) };
  }
}
