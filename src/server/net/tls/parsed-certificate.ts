/**
 * Parses the certificate fields (RFC 5280 section 4) that Go's `crypto/x509` uses for verification.
 * Node's X509Certificate does not expose raw names, path lengths, key identifiers, name
 * constraints, or which extensions are critical.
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

/** Binary fields are Latin-1 strings, so that they work with `===` and as Map keys. */
export interface ParsedCertificate {
  readonly x509: X509Certificate;
  /** The whole certificate. */
  readonly der: string;
  /** 1, 2 or 3. */
  readonly version: number;
  readonly issuer: string;
  readonly subject: string;
  /** SubjectPublicKeyInfo: the public key and its algorithm. */
  readonly publicKeyInfo: string;
  /** The signature's AlgorithmIdentifier, including parameters, in hex. */
  readonly signedBy: string;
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
const CONSTRUCTED_0 = 0xa0;
const CONSTRUCTED_3 = 0xa3;
/** Bit 5 of the key usages, counted from the left. */
const KEY_CERT_SIGN = 0x04;

/** Throws TLS_DER if the certificate or a supported extension is malformed. */
export function parseCertificate(x509: X509Certificate): ParsedCertificate {
  const der = x509.raw;
  const [signed] = elementsIn(der, expect(SEQUENCE, elementAt(der, 0, der.length)));
  const fields = elementsIn(der, expect(SEQUENCE, signed));
  const version = fields[0]?.tag === CONSTRUCTED_0 ? fields.shift() : undefined;
  const [serial, signature, issuer, , subject, key, ...more] = fields;
  // Go rejects negative serial numbers too.
  if ((der[expect(INTEGER, serial).start] ?? 0x80) >= 0x80) throw malformed();
  const rawSequence = (
    element: DerElement | undefined,
    encoding: BufferEncoding = 'latin1',
  ): string => {
    const { at, end } = expect(SEQUENCE, element);
    return der.toString(encoding, at, end);
  };
  const extensions = more.find(({ tag }) => tag === CONSTRUCTED_3);
  return {
    x509,
    der: der.toString('latin1'),
    version: version === undefined ? 1 : (der[version.end - 1] ?? 0) + 1,
    signedBy: rawSequence(signature, 'hex'),
    issuer: rawSequence(issuer),
    subject: rawSequence(subject),
    publicKeyInfo: rawSequence(key),
    notBeforeMs: Date.parse(x509.validFrom),
    notAfterMs: Date.parse(x509.validTo),
    extensions: readExtensions(der, extensions),
  };
}

interface Extension {
  readonly isCritical: boolean;
  readonly value: Buffer;
}

function readExtensions(der: Buffer, list: DerElement | undefined): Extensions {
  const all = new Map<string, Extension>();
  if (list !== undefined) {
    const [sequence] = elementsIn(der, list);
    for (const element of elementsIn(der, expect(SEQUENCE, sequence))) {
      const parts = elementsIn(der, expect(SEQUENCE, element));
      const [id, second] = parts;
      const value = expect(OCTET_STRING, parts.at(-1));
      // Duplicate extensions are ambiguous, and Go rejects them too.
      if (id === undefined || all.has(hex(der, id))) throw malformed();
      const isCritical = second?.tag === BOOLEAN && der[second.start] !== 0;
      all.set(hex(der, id), { isCritical, value: der.subarray(value.start, value.end) });
    }
  }
  const value = (id: string): Buffer | undefined => all.get(id)?.value;
  const names = value(ID.alternativeNames);
  const constraints = nameConstraints(value(ID.nameConstraints));
  const hasUnsupported = [...all].some(([id, { isCritical }]) => isCritical && !KNOWN.has(id));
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

/** Extension OIDs in hex: `id-ce` (2.5.29) followed by the extension's number. */
const ID = {
  subjectKeyId: '551d0e',
  keyUsage: '551d0f',
  alternativeNames: '551d11',
  basicConstraints: '551d13',
  nameConstraints: '551d1e',
  authorityKeyId: '551d23',
  policyConstraints: '551d24',
  extendedKeyUsage: '551d25',
} as const;

/** Extensions that may be critical: those in `ID`, and some that need no verification. */
const KNOWN: ReadonlySet<string> = new Set([
  ...Object.values(ID),
  '551d1f', // CRL distribution points
  '551d20', // policies, which matter only where one is required
  '551d21',
  '551d36',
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
