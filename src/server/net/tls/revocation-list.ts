/**
 * Reads the serial numbers of a DER or PEM certificate revocation list (CRL; RFC 5280 section 5.1).
 * As in etcd, its signature and dates are not checked, since the operator supplies the file.
 *
 * @peculiar/x509 is not used: it takes 36 µs per entry and stops at 10,000 nodes, while the CRLs of
 * public CAs have hundreds of thousands of entries.
 */
import { type DerElement, elementAt, expect, INTEGER, malformed, SEQUENCE } from './der.ts';
import { pemBlocks, pemBytes } from './pem.ts';
import { TlsError } from './tls-error.ts';

const UTC_TIME = 0x17;
const GENERALIZED_TIME = 0x18;

/** The revoked serial numbers in upper-case hex, as in Node. Throws TLS_REVOCATION_LIST. */
export function revokedSerials(contents: Buffer): ReadonlySet<string> {
  const block = pemBlocks(contents).find(({ label }) => label === 'X509 CRL');
  const der = block === undefined ? contents : pemBytes(block);
  try {
    return serialsIn(der);
  } catch (error) {
    throw new TlsError('TLS_REVOCATION_LIST', 'x509: malformed crl', error);
  }
}

function serialsIn(der: Buffer): ReadonlySet<string> {
  const list = elementAt(der, 0, der.length);
  const signed = expect(SEQUENCE, elementAt(der, expect(SEQUENCE, list).start, list.end));
  const serials = new Set<string>();
  const entries = revokedCertificates(der, signed);
  if (entries === undefined) return serials;
  for (let at = entries.start; at < entries.end;) {
    const entry = expect(SEQUENCE, elementAt(der, at, entries.end));
    serials.add(serialText(der, expect(INTEGER, elementAt(der, entry.start, entry.end))));
    at = entry.end;
  }
  return serials;
}

/**
 * Finds the list of entries in the signed part, which is `version? signature issuer thisUpdate
 * nextUpdate? revokedCertificates? extensions?`; undefined when nothing is revoked.
 */
function revokedCertificates(der: Buffer, signed: DerElement): DerElement | undefined {
  let at = signed.start;
  const next = (): DerElement | undefined => {
    if (at >= signed.end) return undefined;
    const element = elementAt(der, at, signed.end);
    at = element.end;
    return element;
  };
  const first = next();
  const signature = first?.tag === INTEGER ? next() : first;
  const issuer = next();
  if (signature?.tag !== SEQUENCE || issuer?.tag !== SEQUENCE || !isTime(next())) throw malformed();
  const afterThisUpdate = next();
  const entries = isTime(afterThisUpdate) ? next() : afterThisUpdate;
  return entries?.tag === SEQUENCE ? entries : undefined;
}

function isTime(element: DerElement | undefined): boolean {
  return element?.tag === UTC_TIME || element?.tag === GENERALIZED_TIME;
}

/**
 * A serial number as Node writes it, without leading zero bytes; DER has one where the number would
 * otherwise count as negative.
 */
function serialText(der: Buffer, { start, end }: DerElement): string {
  let from = start;
  while (from < end - 1 && der[from] === 0) from++;
  return der.toString('hex', from, end).toUpperCase();
}
