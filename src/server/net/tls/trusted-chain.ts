/**
 * Verifies certificate chains with the rules and error messages of Go's `crypto/x509`, as
 * `crypto/tls` applies them. OpenSSL is stricter, and would reject peers and clients that etcd
 * accepts.
 *
 * A chain leads from the leaf through presented intermediates to any trusted CA, which need not be
 * a root. All paths are tried, so several CAs may have the same name.
 */
import type { X509Certificate } from 'node:crypto';
import { assert } from '../../../base/assert.ts';
import { quoted } from '../../../member/config/go-values.ts';
import { AuthorityPool } from './authority-pool.ts';
import { forbiddenName } from './name-constraints.ts';
import { type ParsedCertificate, parseCertificate } from './parsed-certificate.ts';
import { keyProblem, signatureProblem } from './signature-check.ts';
import {
  commonName,
  isValidFor,
  notValidFor,
  subjectNames,
  subjectValues,
} from './subject-names.ts';
import { ALERTS, CertificateError } from './tls-error.ts';

export interface TrustRules {
  readonly trusted: AuthorityPool;
  /** The side that presented the certificate. */
  readonly side: 'client' | 'server';
  /** The host that a server's certificate must be valid for. */
  readonly host?: string;
  readonly nowMs: number;
}

/** Limit on the candidate issuers tried in one verification, as in Go. */
export const SIGNATURE_CHECKS_MAX = 100;

const ORGANIZATION = '2.5.4.10';

/** Extended key usage OIDs, in hex. */
const ANY_USAGE = '551d2500';
const USAGES = { server: '2b06010505070301', client: '2b06010505070302' } as const;

type Chain = readonly ParsedCertificate[];

/**
 * Verifies the leaf, `presented[0]`. The other elements are intermediate CAs, in any order. Throws
 * {@link CertificateError}.
 */
export function checkTrust(presented: readonly X509Certificate[], rules: TrustRules): void {
  const [leaf, ...intermediates] = parseChain(presented, rules.side);
  assert(leaf !== undefined, 'the chain to verify must not be empty');
  const problem = new ChainVerifier(rules, intermediates).verify(leaf);
  if (problem === undefined) return;
  // Go's clients send bad_certificate for every verification failure.
  const alert = rules.side === 'server' ? ALERTS.badCertificate : problem.alert;
  throw new CertificateError(`tls: failed to verify certificate: ${problem.text}`, alert);
}

function parseChain(
  presented: readonly X509Certificate[],
  side: TrustRules['side'],
): ParsedCertificate[] {
  const from = side === 'client' ? 'client certificate' : 'certificate from server';
  try {
    const all = presented.map(parseCertificate);
    for (const { x509 } of all) {
      const problem = keyProblem(x509.publicKey);
      if (problem !== undefined)
        throw new CertificateError(`tls: ${from}: ${problem}`, ALERTS.badCertificate);
    }
    return all;
  } catch (error) {
    if (error instanceof CertificateError) throw error;
    // Node throws errors of its own for keys that it cannot read.
    const text = `tls: failed to parse ${from}: x509: malformed certificate`;
    throw new CertificateError(text, ALERTS.decodeError);
  }
}

interface Problem {
  readonly text: string;
  readonly alert: number;
}

function invalid(text: string, alert: number = ALERTS.badCertificate): Problem {
  return { text: `x509: ${text}`, alert };
}

class ChainVerifier {
  readonly #rules: TrustRules;
  readonly #intermediates: AuthorityPool;
  #signatureChecks = 0;

  constructor(rules: TrustRules, intermediates: readonly ParsedCertificate[]) {
    this.#rules = rules;
    this.#intermediates = new AuthorityPool(intermediates);
  }

  verify(leaf: ParsedCertificate): Problem | undefined {
    const { host, trusted } = this.#rules;
    const problem = this.#checkCertificate(leaf, [], 'leaf') ?? hostProblem(leaf, host);
    if (problem !== undefined) return problem;
    const chains = trusted.has(leaf) ? [[leaf]] : this.#chainsFrom([leaf]);
    return Array.isArray(chains) ? this.#checkChains(chains) : chains;
  }

  /** All extensions of `chain` that end in a trusted CA, or the reason why there are none. */
  #chainsFrom(chain: Chain): Chain[] | Problem {
    const certificate = chain.at(-1) as ParsedCertificate;
    const found: Chain[] = [];
    let problem: Problem | undefined;
    let hint: string | undefined;
    for (const [role, issuer] of this.#issuersOf(certificate)) {
      if (++this.#signatureChecks > SIGNATURE_CHECKS_MAX) {
        problem = invalid(
          'signature check attempts limit reached while verifying certificate chain',
        );
        break;
      }
      if (isInChain(chain, issuer)) continue;
      const signatureError = signatureProblem(certificate, issuer);
      if (signatureError !== undefined) {
        hint ??= candidateHint(signatureError, issuer);
        continue;
      }
      problem = this.#checkCertificate(issuer, chain, role);
      if (problem !== undefined) {
        hint ??= candidateHint(problem.text, issuer);
        continue;
      }
      const longer = [...chain, issuer];
      const chains = role === 'root' ? [longer] : this.#chainsFrom(longer);
      if (Array.isArray(chains)) found.push(...chains);
      else problem = chains;
    }
    if (found.length > 0) return found;
    return (
      problem ??
      invalid(`certificate signed by unknown authority${hint ?? ''}`, ALERTS.unknownAuthority)
    );
  }

  *#issuersOf(
    certificate: ParsedCertificate,
  ): Generator<readonly ['root' | 'intermediate', ParsedCertificate]> {
    for (const issuer of this.#rules.trusted.issuersOf(certificate)) yield ['root', issuer];
    for (const issuer of this.#intermediates.issuersOf(certificate)) yield ['intermediate', issuer];
  }

  /** Checks whether a certificate is valid as the next element of `chain`. */
  #checkCertificate(
    { notBeforeMs, notAfterMs, extensions }: ParsedCertificate,
    chain: Chain,
    role: 'leaf' | 'intermediate' | 'root',
  ): Problem | undefined {
    const { nowMs } = this.#rules;
    const { pathLengthMax, isCa } = extensions;
    if (extensions.hasUnknownCritical) return invalid('unhandled critical extension');
    // The comparisons are negated so that an unparsable time (NaN) fails them.
    if (!(nowMs >= notBeforeMs)) return validityProblem(nowMs, 'before', notBeforeMs);
    if (!(nowMs <= notAfterMs)) return validityProblem(nowMs, 'after', notAfterMs);
    if (role === 'intermediate' && isCa !== true) {
      return invalid('certificate is not authorized to sign other certificates');
    }
    if (pathLengthMax !== undefined && chain.length - 1 > pathLengthMax) {
      return invalid('too many intermediates for path length constraint');
    }
    return undefined;
  }

  /** Checks policies, key usage and name constraints. Undefined if at least one chain passes. */
  #checkChains(chains: readonly Chain[]): Problem | undefined {
    const usage = USAGES[this.#rules.side];
    let forbidden: string | undefined;
    let [badUsage, badPolicy] = [0, 0];
    for (const chain of chains) {
      if (chain.slice(0, -1).some(({ extensions }) => extensions.requiresPolicy)) badPolicy++;
      else if (!chain.every((cert) => allowsUsage(usage, cert))) badUsage++;
      else {
        const name = forbiddenIn(chain);
        if (name === undefined) return undefined;
        forbidden ??= name;
      }
    }
    if (forbidden !== undefined) {
      const text = 'a root or intermediate certificate is not authorized to sign for this name';
      return invalid(`${text}: ${forbidden}`);
    }
    if (badPolicy === 0) return invalid('certificate specifies an incompatible key usage');
    const details = [
      ...(badUsage > 0 ? [`${badUsage} candidate chains with incompatible key usage`] : []),
      `${badPolicy} candidate chains with invalid policies`,
    ];
    return invalid(`no valid chains built: ${details.join(', ')}`);
  }
}

function hostProblem(leaf: ParsedCertificate, host: string | undefined): Problem | undefined {
  if (host === undefined) return undefined;
  const names = subjectNames(leaf.x509);
  if (isValidFor(host, names)) return undefined;
  const isLegacy =
    leaf.extensions.names === undefined &&
    isValidFor(host, { dnsNames: [commonName(leaf.x509)], ipAddresses: [] });
  if (isLegacy) return invalid('certificate relies on legacy Common Name field, use SANs instead');
  return { text: notValidFor(host, names), alert: ALERTS.badCertificate };
}

function validityProblem(nowMs: number, relation: 'before' | 'after', limitMs: number): Problem {
  const compared = `current time ${goTime(nowMs)} is ${relation} ${goTime(limitMs)}`;
  return invalid(`certificate has expired or is not yet valid: ${compared}`, ALERTS.expired);
}

/** Formats a time as in Go's errors: `2026-12-19T02:08:56Z`. */
function goTime(ms: number): string {
  return Number.isNaN(ms) ? 'unknown' : new Date(ms).toISOString().replace(/\.\d+/, '');
}

/** The suffix of Go's "unknown authority" error that says why a candidate CA was rejected. */
function candidateHint(problem: string, { x509 }: ParsedCertificate): string {
  const names = [commonName(x509), subjectValues(x509, ORGANIZATION)[0]];
  const name = names.find(Boolean) ?? `serial:${BigInt(`0x${x509.serialNumber}`)}`;
  return (
    ` (possibly because of ${quoted(problem)} while trying to verify ` +
    `candidate authority certificate ${quoted(name)})`
  );
}

/** Whether the chain already contains this CA, even as a different certificate. Prevents cycles. */
function isInChain(chain: Chain, { subject, x509, extensions }: ParsedCertificate): boolean {
  return chain.some(
    (cert) =>
      cert.subject === subject &&
      cert.x509.publicKey.equals(x509.publicKey) &&
      cert.extensions.names?.encoded === extensions.names?.encoded,
  );
}

/** Whether the certificate's extended key usage permits `usage`. */
function allowsUsage(usage: string, { extensions: { usages } }: ParsedCertificate): boolean {
  return usages.length === 0 || usages.includes(ANY_USAGE) || usages.includes(usage);
}

/** Go's error message if a name in the chain violates the name constraints of a CA above it. */
function forbiddenIn(chain: Chain): string | undefined {
  for (const [at, { extensions }] of chain.entries()) {
    if (extensions.names === undefined) continue;
    const above = chain
      .slice(at + 1)
      .flatMap(({ extensions: { constraints } }) => constraints ?? []);
    if (above.length === 0) return undefined;
    for (const constraints of above) {
      const problem = forbiddenName(extensions.names, constraints);
      if (problem !== undefined) return problem;
    }
  }
  return undefined;
}
