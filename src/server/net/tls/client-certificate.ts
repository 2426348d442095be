/**
 * Verifies a client certificate after the handshake (trust chain, allowed names, revocation and
 * source address), and extracts its common name.
 */
import type { X509Certificate } from 'node:crypto';
import { reverse } from 'node:dns/promises';
import type { TLSSocket } from 'node:tls';
import { messageOf } from '../../../base/error-text.ts';
import { addressesOf } from '../../platform/dns/shared-lookup.ts';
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
import { ALERTS, CertificateError } from './tls-error.ts';
import { checkTrust } from './trusted-chain.ts';

/** A client whose certificate has been verified. */
export interface Client {
  readonly certificate: X509Certificate;
  /** The user that the certificate names; undefined without `--client-cert-auth`. */
  readonly commonName: string | undefined;
}

/**
 * Verifies the connection's client certificate; returns undefined if none is required. Throws
 * TLS_REFUSED if the client is rejected, and another TlsError if the CRL cannot be read.
 */
export function identifyClient(
  connection: TLSSocket,
  tls: ServerTls,
  nowMs: number,
): Client | undefined {
  if (!tls.config.requiresClientCert) return undefined;
  const presented = shownCertificates(connection);
  const [certificate] = presented;
  if (certificate === undefined) {
    const isTls13 = connection.getProtocol() === 'TLSv1.3';
    const alert = isTls13 ? ALERTS.certificateRequired : ALERTS.handshakeFailure;
    throw new CertificateError(NO_CERTIFICATE, alert);
  }
  checkTrust(presented, { trusted: tls.trusted(), side: 'client', nowMs });
  if (!isAllowed(certificate, tls.config)) throw new CertificateError(NOT_ALLOWED);
  checkRevocation(presented, tls.revoked());
  const namesUser = tls.config.clientCertAuth;
  return { certificate, commonName: namesUser ? commonName(certificate) : undefined };
}

/** Rejects a chain with a revoked leaf or intermediate CA. Root CAs are not checked. */
function checkRevocation(
  presented: readonly X509Certificate[],
  revoked: ReadonlySet<string>,
): void {
  const found = presented.find(
    ({ serialNumber, subject, issuer }, at) =>
      revoked.has(serialNumber) && (at === 0 || subject !== issuer),
  );
  if (found === undefined) return;
  const serial = found.serialNumber.toLowerCase();
  throw new CertificateError(`transport: certificate serial ${serial} revoked`, ALERTS.revoked);
}

/** A DNS resolver. Both methods reject if the lookup fails. */
export interface Hosts {
  /** Reverse lookup. The names have no trailing dot. */
  namesOf(address: string): Promise<readonly string[]>;
  addressesOf(name: string): Promise<readonly string[]>;
}

export const systemHosts: Hosts = {
  namesOf: async (address) => (await reverse(address)).map((name) => name.replace(/\.$/, '')),
  addressesOf,
};

/**
 * Checks that a certificate is valid for the connection's source `address`, as etcd does for peers.
 * A stolen peer key is then useless on another host, provided that DNS can be trusted.
 *
 * A certificate without SANs passes. Otherwise one SAN must be the address, resolve to it, or match
 * its reverse lookup (wildcards included). Returns a promise only if DNS lookups are needed. On a
 * mismatch, throws or rejects with TLS_REFUSED.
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
  if (dnsNames.length === 0) throw new CertificateError(notValidFor(from, names));
  return checkNames(from, dnsNames, hosts);
}

async function checkNames(from: string, dnsNames: readonly string[], hosts: Hosts): Promise<void> {
  const found = await matchByDns(from, dnsNames, hosts);
  if (found.isMatch) return;
  const list = dnsNames.map((name) => JSON.stringify(name)).join(' ');
  const reason = found.lookupError === undefined ? '' : ` (${found.lookupError})`;
  throw new CertificateError(`tls: "${from}" does not match any of DNSNames [${list}]${reason}`);
}

interface DnsMatch {
  readonly isMatch: boolean;
  /** The error of the last lookup that failed. */
  readonly lookupError: string | undefined;
}

/** Whether one of `dnsNames` matches the address `from`, by reverse or forward lookup. */
async function matchByDns(
  from: string,
  dnsNames: readonly string[],
  hosts: Hosts,
): Promise<DnsMatch> {
  const suffixes = dnsNames.filter((name) => name.startsWith('*.')).map((name) => name.slice(1));
  const names = dnsNames.filter((name) => !name.startsWith('*.'));
  const reverseLookup = await tryLookup(hosts.namesOf(from));
  const matchesSan = (name: string): boolean =>
    names.includes(name) || suffixes.some((suffix) => name.endsWith(suffix));
  if (reverseLookup.list.some(matchesSan)) return { isMatch: true, lookupError: undefined };
  let { lookupError } = reverseLookup;
  for (const name of names) {
    const { list, lookupError: failure } = await tryLookup(hosts.addressesOf(name));
    if (list.some((address) => plainAddress(address) === from)) {
      return { isMatch: true, lookupError: undefined };
    }
    lookupError = failure ?? lookupError;
  }
  return { isMatch: false, lookupError };
}

async function tryLookup(
  pendingLookup: Promise<readonly string[]>,
): Promise<{ readonly list: readonly string[]; readonly lookupError: string | undefined }> {
  try {
    return { list: await pendingLookup, lookupError: undefined };
  } catch (error) {
    return { list: [], lookupError: messageOf(error) };
  }
}
