/** Verifies certificate signatures, with Go's rules and error messages. */
import type { KeyObject } from 'node:crypto';
import type { ParsedCertificate } from './parsed-certificate.ts';

type KeyKind = 'RSA' | 'ECDSA' | 'Ed25519';

interface Algorithm {
  readonly key: KeyKind;
  /** Go's name for the algorithm, set only if it is insecure. */
  readonly insecure?: string;
}

/** Signature algorithms by their OID. */
const ALGORITHMS: ReadonlyMap<string, Algorithm> = new Map<string, Algorithm>([
  ['1.2.840.113549.1.1.4', { key: 'RSA', insecure: 'MD5-RSA' }],
  ['1.2.840.113549.1.1.5', { key: 'RSA', insecure: 'SHA1-RSA' }],
  ['1.2.840.113549.1.1.11', { key: 'RSA' }],
  ['1.2.840.113549.1.1.12', { key: 'RSA' }],
  ['1.2.840.113549.1.1.13', { key: 'RSA' }],
  ['1.2.840.10045.4.1', { key: 'ECDSA', insecure: 'ECDSA-SHA1' }],
  ['1.2.840.10045.4.3.2', { key: 'ECDSA' }],
  ['1.2.840.10045.4.3.3', { key: 'ECDSA' }],
  ['1.2.840.10045.4.3.4', { key: 'ECDSA' }],
  ['1.3.101.112', { key: 'Ed25519' }],
]);

const RSA_PSS = '1.2.840.113549.1.1.10';
/** SHA-256, SHA-384 or SHA-512 for both the message and MGF1, and a salt of the digest's length. */
const PSS_PARAMETERS =
  /^30..a0..30..060960864801650304020(?<hash>[123])(?:0500)?a1..30..06092a864886f70d01010830..060960864801650304020\k<hash>(?:0500)?a2030201(?<salt>..)$/;
const SALTS: Readonly<Record<string, string>> = { 1: '20', 2: '30', 3: '40' };

const KEYS: Readonly<Record<string, { readonly kind: KeyKind; readonly goType: string }>> = {
  rsa: { kind: 'RSA', goType: '*rsa.PublicKey' },
  ec: { kind: 'ECDSA', goType: '*ecdsa.PublicKey' },
  ed25519: { kind: 'Ed25519', goType: 'ed25519.PublicKey' },
};
const CURVES: ReadonlySet<string> = new Set(['secp224r1', 'prime256v1', 'secp384r1', 'secp521r1']);

const VERIFICATION_ERRORS: Readonly<Record<KeyKind, string>> = {
  RSA: 'crypto/rsa: verification error',
  ECDSA: 'x509: ECDSA verification failure',
  Ed25519: 'x509: Ed25519 verification failure',
};
const UNSUPPORTED = 'x509: cannot verify signature: algorithm unimplemented';
const RSA_BITS_MIN = 1024;
/** Larger RSA keys are rejected, since verifying them would allow a CPU denial of service. */
export const RSA_BITS_MAX = 8192;

/** Go's error message if `issuer` did not or may not sign the certificate; otherwise undefined. */
export function signatureProblem(
  certificate: ParsedCertificate,
  issuer: ParsedCertificate,
): string | undefined {
  const { isCa, maySignCertificates } = issuer.extensions;
  // X.509 v1 and v2 have no basicConstraints extension to mark a CA.
  const isLegacy = isCa === undefined && issuer.x509.version < 3;
  if (!(isCa === true || isLegacy) || !maySignCertificates) {
    return 'x509: invalid signature: parent certificate cannot sign this kind of certificate';
  }
  const algorithm = algorithmOf(certificate);
  const key = KEYS[issuer.x509.publicKey.asymmetricKeyType ?? ''];
  if (algorithm === undefined || key === undefined) return UNSUPPORTED;
  if (algorithm.insecure !== undefined) {
    return `x509: cannot verify signature: insecure algorithm ${algorithm.insecure}`;
  }
  if (algorithm.key !== key.kind) {
    const expected = `x509: signature algorithm specifies an ${algorithm.key} public key`;
    return `${expected}, but have public key of type ${key.goType}`;
  }
  const problem = keyProblem(issuer.x509.publicKey);
  if (problem !== undefined) return problem;
  return certificate.x509.verify(issuer.x509.publicKey) ? undefined : VERIFICATION_ERRORS[key.kind];
}

function algorithmOf({ x509 }: ParsedCertificate): Algorithm | undefined {
  const { oid, parameters } = x509.signature.algorithm;
  if (oid !== RSA_PSS) return ALGORITHMS.get(oid);
  const { hash = '', salt } = PSS_PARAMETERS.exec(parameters?.toHex() ?? '')?.groups ?? {};
  return SALTS[hash] === salt && salt !== undefined ? { key: 'RSA' } : undefined;
}

/** Go's error message for an insecure or unsupported key; otherwise undefined. */
export function keyProblem(key: KeyObject): string | undefined {
  const { modulusLength, namedCurve } = key.asymmetricKeyDetails ?? {};
  if (modulusLength !== undefined && modulusLength < RSA_BITS_MIN) {
    return `crypto/rsa: ${modulusLength}-bit keys are insecure (see https://go.dev/pkg/crypto/rsa#hdr-Minimum_key_size)`;
  }
  if (modulusLength !== undefined && modulusLength > RSA_BITS_MAX) {
    return `RSA key larger than ${RSA_BITS_MAX} bits`;
  }
  if (namedCurve !== undefined && !CURVES.has(namedCurve))
    return 'x509: unsupported elliptic curve';
  return KEYS[key.asymmetricKeyType ?? ''] === undefined ? UNSUPPORTED : undefined;
}
