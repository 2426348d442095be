/** Matches a certificate's names against hosts (by Go's rules) and the allowed-name flags. */
import type { X509Certificate } from 'node:crypto';
import { isIP, isIPv6, SocketAddress } from 'node:net';
import type { TlsRules } from '../../../member/config/tls/tls-config.ts';
import { addressText } from './alternative-names.ts';
import { parseCertificate } from './parsed-certificate.ts';

/** The hosts that a certificate is valid for: its subject's alternative names. */
export interface SubjectNames {
  readonly dnsNames: readonly string[];
  readonly ipAddresses: readonly string[];
}

/**
 * A certificate's subject alternative names. As in Go, the common name is not a host name. Throws
 * TLS_DER if the certificate is malformed.
 */
export function subjectNames(certificate: X509Certificate): SubjectNames {
  const { names } = parseCertificate(certificate).extensions;
  if (names === undefined) return { dnsNames: [], ipAddresses: [] };
  const { dnsNames, addresses } = names;
  return { dnsNames, ipAddresses: addresses.map((bytes) => plainAddress(addressText(bytes))) };
}

/**
 * Whether the names match `host`, an IP address or DNS name. Matching is case-insensitive, and the
 * wildcard in `*.example.com` matches exactly one label.
 */
export function isValidFor(host: string, { dnsNames, ipAddresses }: SubjectNames): boolean {
  const address = /^\[(.+)\]$/.exec(host)?.[1] ?? host;
  if (isIP(address) !== 0) return ipAddresses.includes(plainAddress(address));
  const lowerHost = host.toLowerCase();
  const labels = lowerHost.replace(/\.$/, '').split('.');
  const isName = labels.every((label) => LABEL.test(label));
  return dnsNames.some((name) => {
    const pattern = name.toLowerCase();
    const parts = pattern.split('.');
    const isPattern = parts.every((part, at) => LABEL.test(part) || (at === 0 && part === '*'));
    if (!isName || !isPattern || pattern === '*')
      return pattern === lowerHost && /[^.]/.test(lowerHost);
    return (
      parts.length === labels.length &&
      parts.every((part, at) => part === '*' || part === labels[at])
    );
  });
}

/** A host name label that Go considers valid. */
const LABEL = /^[a-z\d_][a-z\d_-]*$/;

/** Go's text for a certificate that is not valid for `host`, which etcd logs. */
export function notValidFor(host: string, { dnsNames, ipAddresses }: SubjectNames): string {
  const isAddress = isIP(host) !== 0;
  if (isAddress && ipAddresses.length === 0) {
    return `x509: cannot validate certificate for ${host} because it doesn't contain any IP SANs`;
  }
  const valid = (isAddress ? ipAddresses : dnsNames).join(', ');
  return valid === ''
    ? `x509: certificate is not valid for any names, but wanted to match ${host}`
    : `x509: certificate is valid for ${valid}, not ${host}`;
}

/** Normalizes an IP address: `0:0::1` to `::1`, and `::ffff:10.0.0.1` to `10.0.0.1`. */
export function plainAddress(address: string): string {
  if (!isIPv6(address)) return address;
  const { address: text } = new SocketAddress({ address, family: 'ipv6' });
  return text.replace(/^::ffff:(?=[\d.]+$)/, '');
}

/** etcd's error message when {@link isAllowed} rejects a client or server certificate. */
export const NOT_ALLOWED = 'client certificate authentication failed';

type Allowed = Pick<TlsRules, 'allowedCommonNames' | 'allowedHostnames'>;

/** Whether the certificate has an allowed common name or host name. True if none are set. */
export function isAllowed(
  certificate: X509Certificate,
  { allowedCommonNames, allowedHostnames }: Allowed,
): boolean {
  // The flags for common names and for host names exclude each other.
  if (allowedCommonNames.length > 0) return allowedCommonNames.includes(commonName(certificate));
  if (allowedHostnames.length === 0) return true;
  const names = subjectNames(certificate);
  return allowedHostnames.some((host) => isValidFor(host, names));
}

/** The common name of a certificate: the last of several, as in Go; empty for none. */
export function commonName(certificate: X509Certificate): string {
  return subjectValues(certificate, COMMON_NAME).at(-1) ?? '';
}

const COMMON_NAME = '2.5.4.3';

/** The values of the subject's attributes with this OID, in the certificate's order. */
export function subjectValues({ subjectName }: X509Certificate, oid: string): string[] {
  return subjectName.rdns
    .flat()
    .flatMap((one) => (one.oid === oid && typeof one.value === 'string' ? [one.value] : []));
}
