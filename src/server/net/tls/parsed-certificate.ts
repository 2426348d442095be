/**
 * Parses the certificate fields (RFC 5280 section 4) that Go's `crypto/x509` uses for verification.
 * Node's X509Certificate lists the extensions, but does not decode their values.
 */
import type { X509Certificate } from 'node:crypto';
import { type AlternativeNames, alternativeNames } from './alternative-names.ts';
import {
  BOOLEAN,
  type DerElement,
  elementAt,
  elementsIn,
  expect,
  INTEGER,
  malformed,
  OCTET_STRING,
  SEQUENCE,
} from './der.ts';
import { type NameConstraints, nameConstraints } from './name-constraints.ts';
import type {} from './x509-fields.d.ts';

/** Binary fields are Latin-1 strings, so that they work with `===` and as Map keys. */
export interface ParsedCertificate {
  readonly x509: X509Certificate;
  /** The whole certificate. */
  readonly der: string;
  readonly issuer: string;
  readonly subject: string;
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
  readonly extensions: Extensions;
}

export interface Extensions {
  /** The CA flag of basicConstraints; undefined without that extension. */
  readonly isCa: boolean | undefined;
  /** The maximum number of intermediate CAs between this certificate and the leaf. */
  readonly pathLengthMax: number | undefined;
  /** False if key usages are listed and keyCertSign is not among them. */
  readonly maySignCertificates: boolean;
  /** Extended key usage OIDs in hex. An empty list allows any usage. */
  readonly usages: readonly string[];
  readonly subjectKeyId: string;
  readonly authorityKeyId: string;
  /** Undefined without a subjectAltName extension. */
  readonly names: AlternativeNames | undefined;
  readonly constraints: NameConstraints | undefined;
  /** Whether the certificate has policy constraints, which are not supported. */
  readonly requiresPolicy: boolean;
  /** Whether the certificate has an unsupported critical extension. */
  readonly hasUnknownCritical: boolean;
}

const CONTEXT_0 = 0x80;
/** Bit 5 of the key usages, counted from the left. */
const KEY_CERT_SIGN = 0x04;

/** Throws TLS_DER if the certificate or a supported extension is malformed. */
export function parseCertificate(x509: X509Certificate): ParsedCertificate {
  // Go rejects negative serial numbers too.
  if (x509.serialNumber.startsWith('-')) throw malformed();
  return {
    x509,
    der: x509.raw.toString('latin1'),
    issuer: x509.issuerName.raw.toString('latin1'),
    subject: x509.subjectName.raw.toString('latin1'),
    notBeforeMs: Date.parse(x509.validFrom),
    notAfterMs: Date.parse(x509.validTo),
    extensions: readExtensions(x509),
  };
}

function readExtensions({ extensions }: X509Certificate): Extensions {
  const all = new Map(extensions.map((extension) => [extension.oid, extension]));
  // Duplicate extensions are ambiguous, and Go rejects them too.
  if (all.size < extensions.length) throw malformed();
  const value = (id: string): Buffer | undefined => all.get(id)?.value;
  const names = value(ID.alternativeNames);
  const constraints = nameConstraints(value(ID.nameConstraints));
  const hasUnsupported = extensions.some(({ oid, critical }) => critical && !KNOWN.has(oid));
  return {
    ...readBasicConstraints(value(ID.basicConstraints)),
    maySignCertificates: maySignCertificates(value(ID.keyUsage)),
    usages: readUsages(value(ID.extendedKeyUsage)),
    subjectKeyId: readKeyId(value(ID.subjectKeyId), OCTET_STRING),
    authorityKeyId: readAuthorityKeyId(value(ID.authorityKeyId)),
    names: names && alternativeNames(names),
    constraints,
    requiresPolicy: all.has(ID.policyConstraints),
    hasUnknownCritical: hasUnsupported || constraints?.hasUnknown === true,
  };
}

const ID = {
  subjectKeyId: '2.5.29.14',
  keyUsage: '2.5.29.15',
  alternativeNames: '2.5.29.17',
  basicConstraints: '2.5.29.19',
  nameConstraints: '2.5.29.30',
  authorityKeyId: '2.5.29.35',
  policyConstraints: '2.5.29.36',
  extendedKeyUsage: '2.5.29.37',
} as const;

/** Extensions that may be critical: those in `ID`, and some that need no verification. */
const KNOWN: ReadonlySet<string> = new Set([
  ...Object.values(ID),
  '2.5.29.31', // CRL distribution points
  '2.5.29.32', // policies, which matter only where one is required
  '2.5.29.33',
  '2.5.29.54',
]);

function readBasicConstraints(
  value: Buffer | undefined,
): Pick<Extensions, 'isCa' | 'pathLengthMax'> {
  if (value === undefined) return { isCa: undefined, pathLengthMax: undefined };
  const parts = elementsIn(value, expect(SEQUENCE, elementAt(value, 0, value.length)));
  const [flag] = parts;
  const length = parts.find(({ tag }) => tag === INTEGER);
  return {
    isCa: flag?.tag === BOOLEAN && value[flag.start] !== 0,
    pathLengthMax: length && Number.parseInt(hex(value, length), 16),
  };
}

function maySignCertificates(value: Buffer | undefined): boolean {
  if (value === undefined) return true;
  // A BIT STRING starts with its number of unused bits.
  const { start, end } = elementAt(value, 0, value.length);
  const bits = value.subarray(start + 1, end);
  return bits.every((byte) => byte === 0) || ((bits[0] ?? 0) & KEY_CERT_SIGN) !== 0;
}

function readUsages(value: Buffer | undefined): string[] {
  if (value === undefined) return [];
  const list = expect(SEQUENCE, elementAt(value, 0, value.length));
  return elementsIn(value, list).map((usage) => hex(value, usage));
}

function readAuthorityKeyId(value: Buffer | undefined): string {
  if (value === undefined) return '';
  const [first] = elementsIn(value, expect(SEQUENCE, elementAt(value, 0, value.length)));
  return first?.tag === CONTEXT_0 ? hex(value, first) : '';
}

function readKeyId(value: Buffer | undefined, tag: number): string {
  return value === undefined ? '' : hex(value, expect(tag, elementAt(value, 0, value.length)));
}

function hex(der: Buffer, { start, end }: DerElement): string {
  return der.toString('hex', start, end);
}
