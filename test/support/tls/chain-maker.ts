/** Makes certificates with any extensions, right or wrong, to be judged. */
import 'reflect-metadata';
import { KeyObject, webcrypto } from 'node:crypto';
import {
  AuthorityKeyIdentifierExtension,
  BasicConstraintsExtension,
  ExtendedKeyUsage,
  ExtendedKeyUsageExtension,
  Extension,
  GeneralNames,
  type JsonGeneralName,
  KeyUsageFlags,
  KeyUsagesExtension,
  SubjectAlternativeNameExtension,
  SubjectKeyIdentifierExtension,
  type X509Certificate,
  X509CertificateGenerator,
} from '@peculiar/x509';

const HOUR_MS = 60 * 60 * 1000;

export const EC = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' };
export const P384 = { name: 'ECDSA', namedCurve: 'P-384', hash: 'SHA-384' };
const RSA_KEY = { modulusLength: 1024, publicExponent: new Uint8Array([1, 0, 1]) };
export const RSA = { name: 'RSASSA-PKCS1-v1_5', hash: 'SHA-256', ...RSA_KEY };
export const RSA_SHA1 = { ...RSA, hash: 'SHA-1' };
export const PSS = { name: 'RSA-PSS', hash: 'SHA-256', saltLength: 32, ...RSA_KEY };
export const ED25519 = { name: 'Ed25519' };

/** A certificate, and the key that belongs to it. */
export interface Made {
  readonly certificate: X509Certificate;
  readonly keys: webcrypto.CryptoKeyPair;
  readonly algorithm: typeof EC | typeof RSA | typeof PSS | typeof ED25519;
}

export interface MakeOptions {
  readonly by?: Made;
  readonly algorithm?: Made['algorithm'];
  /** To have the key of another certificate. */
  readonly keys?: webcrypto.CryptoKeyPair;
  /** Hours from now. */
  readonly hours?: readonly [number, number];
  readonly extensions?: readonly Extension[];
}

let serial = 0x1000;

/** Signed by `by`, else by itself; without any extension that is not given. */
export async function make(subject: string, options: MakeOptions = {}): Promise<Made> {
  const { algorithm = EC, by, hours = [-1, 1], extensions = [] } = options;
  const keys =
    options.keys ??
    ((await webcrypto.subtle.generateKey(algorithm, true, [
      'sign',
      'verify',
    ])) as webcrypto.CryptoKeyPair);
  const signer = by ?? { keys, algorithm, certificate: undefined };
  const certificate = await X509CertificateGenerator.create(
    {
      serialNumber: (serial++).toString(16),
      subject: `CN=${subject}`,
      issuer: signer.certificate?.subject ?? `CN=${subject}`,
      notBefore: new Date(Date.now() + hours[0] * HOUR_MS),
      notAfter: new Date(Date.now() + hours[1] * HOUR_MS),
      publicKey: keys.publicKey,
      signingKey: signer.keys.privateKey,
      signingAlgorithm: signer.algorithm,
      extensions: [...extensions],
    },
    webcrypto,
  );
  return { certificate, keys, algorithm };
}

/** An authority as it should be, but for what `options` say. */
export function authority(subject: string, options: MakeOptions = {}): Promise<Made> {
  return make(subject, { ...options, extensions: [ca(), ...(options.extensions ?? [])] });
}

export function ca(pathLength?: number, isCa = true): Extension {
  return new BasicConstraintsExtension(isCa, pathLength, true);
}

export function keyUsage(...usages: readonly (keyof typeof KeyUsageFlags)[]): Extension {
  const flags = usages.reduce((all, usage) => all | KeyUsageFlags[usage], 0);
  return new KeyUsagesExtension(flags, true);
}

export function usedBy(...sides: readonly ('client' | 'server' | 'any')[]): Extension {
  const { clientAuth: client, serverAuth: server } = ExtendedKeyUsage;
  const ids = { client, server, any: '2.5.29.37.0' };
  return new ExtendedKeyUsageExtension(sides.map((side) => ids[side]));
}

export function names(...all: readonly JsonGeneralName[]): Extension {
  return new SubjectAlternativeNameExtension([...all]);
}

export const dns = (value: string): JsonGeneralName => ({ type: 'dns', value });
export const ip = (value: string): JsonGeneralName => ({ type: 'ip', value });

/** The key identifiers that a certificate of `made` has, and one that it signs. */
export function keyId({ keys }: Made): Promise<Extension> {
  return SubjectKeyIdentifierExtension.create(keys.publicKey, false, webcrypto);
}
export function signerId({ keys }: Made): Promise<Extension> {
  return AuthorityKeyIdentifierExtension.create(keys.publicKey, false, webcrypto);
}

/** Names the signer by its own issuer and serial number, as OpenSSL does with `issuer:always`. */
export function signerSerial({ certificate }: Made): Extension {
  const { issuer, serialNumber } = certificate;
  const name = new GeneralNames([{ type: 'dn', value: issuer }]);
  return new AuthorityKeyIdentifierExtension({ name, serialNumber }, false);
}

/** A constraint for names of one kind, by its tag: 0x82 for DNS, 0x87 for addresses. */
export function constraint(
  which: 'permitted' | 'excluded',
  tag: number,
  ...values: readonly (string | readonly number[])[]
): Extension {
  const subtrees = values.map((value) => der(0x30, der(tag, Buffer.from(value as string))));
  const list = der(which === 'permitted' ? 0xa0 : 0xa1, Buffer.concat(subtrees));
  return new Extension('2.5.29.30', true, der(0x30, list));
}

export function der(tag: number, value: Uint8Array): Buffer {
  return Buffer.concat([Buffer.from([tag, value.length]), value]);
}

export function pemOf(...made: readonly Made[]): string {
  return made.map(({ certificate }) => `${certificate.toString('pem')}\n`).join('');
}

export function keyOf({ keys }: Made): string {
  return KeyObject.from(keys.privateKey).export({ type: 'pkcs8', format: 'pem' }).toString();
}
