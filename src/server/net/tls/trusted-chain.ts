/**
 * Decides whether a certificate is trusted: the rules, and the words, of Go's `crypto/x509`, as
 * `crypto/tls` applies them. OpenSSL's are stricter, and would turn away members and clients that
 * etcd serves.
 *
 * A chain leads from the certificate over authorities that the other side has shown to any
 * authority that is trusted, be it a root or not. All ways are tried: of several authorities with
 * one name the right one is found.
 */
import type { X509Certificate } from 'node:crypto';
import { assert } from '../../../base/assert.ts';
import { quoted } from '../../config/go-values.ts';
import { AuthorityPool } from './authority-pool.ts';
import { forbiddenName } from './name-constraints.ts';
import { type ParsedCertificate, parseCertificate } from './parsed-certificate.ts';
import { keyProblem, whyNotSigned } from './signature-check.ts';
import { commonName, isValidFor, notValidFor, subjectNames } from './subject-names.ts';
import { ALERTS, RefusedCertificate } from './tls-error.ts';

export interface TrustRules {
  readonly trusted: AuthorityPool;
  /** The side that has shown the certificate. */
  readonly side: 'client' | 'server';
  /** The host that a server's certificate must be valid for. */
  readonly host?: string;
  readonly nowMs: number;
}

/** How many authorities are tried for one certificate; with more it is refused, as in Go. */
export const SIGNATURE_CHECKS_MAX = 100;

/** Identifiers of usages, in hex. */
const ANY_USAGE = '551d2500';
const USAGES = { server: '2b06010505070301', client: '2b06010505070302' } as const;

type Chain = readonly ParsedCertificate[];

/**
 * Checks the certificate that comes first in `shown`; the others are the authorities that were
 * shown with it, in any order. Throws {@link RefusedCertificate}.
 */
export function checkTrust(shown: readonly X509Certificate[], rules: TrustRules): void {
  const [own, ...others] = parsed(shown, rules.side);
  assert(own !== undefined, 'there is a certificate to be judged');
  const problem = new Judgement(rules, others).problemOf(own);
  if (problem === undefined) return;
  // Go's clients send the same alert whatever it is.
  const alert = rules.side === 'server' ? ALERTS.badCertificate : problem.alert;
  throw new RefusedCertificate(`tls: failed to verify certificate: ${problem.text}`, alert);
}

function parsed(shown: readonly X509Certificate[], side: TrustRules['side']): ParsedCertificate[] {
  const from = side === 'client' ? 'client certificate' : 'certificate from server';
  try {
    const all = shown.map(parseCertificate);
    for (const { x509 } of all) {
      const problem = keyProblem(x509.publicKey);
      if (problem !== undefined)
        throw new RefusedCertificate(`tls: ${from}: ${problem}`, ALERTS.badCertificate);
    }
    return all;
  } catch (error) {
    if (error instanceof RefusedCertificate) throw error;
    // Node throws errors of its own for keys that it cannot read.
    const text = `tls: failed to parse ${from}: x509: malformed certificate`;
    throw new RefusedCertificate(text, ALERTS.decodeError);
  }
}

interface Problem {
  readonly text: string;
  readonly alert: number;
}

function invalid(text: string, alert: number = ALERTS.badCertificate): Problem {
  return { text: `x509: ${text}`, alert };
}

class Judgement {
  readonly #rules: TrustRules;
  readonly #others: AuthorityPool;
  #signatureChecks = 0;

  constructor(rules: TrustRules, others: readonly ParsedCertificate[]) {
    this.#rules = rules;
    this.#others = new AuthorityPool(others);
  }

  problemOf(own: ParsedCertificate): Problem | undefined {
    const { host, trusted } = this.#rules;
    const problem = this.#invalidity(own, [], 'own') ?? hostProblem(own, host);
    if (problem !== undefined) return problem;
    const chains = trusted.has(own) ? [[own]] : this.#chainsFrom([own]);
    return Array.isArray(chains) ? this.#problemOfAll(chains) : chains;
  }

  /** All chains that begin with this one and end in a trusted authority, or why there is none. */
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
      if (isIn(chain, issuer)) continue;
      const unsigned = whyNotSigned(certificate, issuer);
      if (unsigned !== undefined) {
        hint ??= hintAt(unsigned, issuer);
        continue;
      }
      problem = this.#invalidity(issuer, chain, role);
      if (problem !== undefined) {
        hint ??= hintAt(problem.text, issuer);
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
  ): Generator<readonly ['root' | 'between', ParsedCertificate]> {
    for (const issuer of this.#rules.trusted.issuersOf(certificate)) yield ['root', issuer];
    for (const issuer of this.#others.issuersOf(certificate)) yield ['between', issuer];
  }

  /** The fault, if any, of a certificate that is to stand behind `chain`. */
  #invalidity(
    { notBeforeMs, notAfterMs, extensions }: ParsedCertificate,
    chain: Chain,
    role: 'own' | 'between' | 'root',
  ): Problem | undefined {
    const { nowMs } = this.#rules;
    const { pathLengthMax, isAuthority } = extensions;
    if (extensions.hasUnknownCritical) return invalid('unhandled critical extension');
    // A time that could not be read is NaN, and neither before nor after anything.
    if (!(nowMs >= notBeforeMs)) return outOfTime(nowMs, 'before', notBeforeMs);
    if (!(nowMs <= notAfterMs)) return outOfTime(nowMs, 'after', notAfterMs);
    if (role === 'between' && isAuthority !== true) {
      return invalid('certificate is not authorized to sign other certificates');
    }
    if (pathLengthMax !== undefined && chain.length - 1 > pathLengthMax) {
      return invalid('too many intermediates for path length constraint');
    }
    return undefined;
  }

  /** Why none of the chains will do; undefined if one does. */
  #problemOfAll(chains: readonly Chain[]): Problem | undefined {
    const usage = USAGES[this.#rules.side];
    let forbidden: string | undefined;
    let [unusable, unruly] = [0, 0];
    for (const chain of chains) {
      if (chain.slice(0, -1).some(({ extensions }) => extensions.requiresPolicy)) unruly++;
      else if (!chain.every((one) => isFor(usage, one))) unusable++;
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
    if (unruly === 0) return invalid('certificate specifies an incompatible key usage');
    const details = [
      ...(unusable > 0 ? [`${unusable} candidate chains with incompatible key usage`] : []),
      `${unruly} candidate chains with invalid policies`,
    ];
    return invalid(`no valid chains built: ${details.join(', ')}`);
  }
}

function hostProblem(own: ParsedCertificate, host: string | undefined): Problem | undefined {
  if (host === undefined) return undefined;
  const names = subjectNames(own.x509);
  if (isValidFor(host, names)) return undefined;
  const isLegacy =
    own.extensions.names === undefined &&
    isValidFor(host, { dnsNames: [commonName(own.x509)], ipAddresses: [] });
  if (isLegacy) return invalid('certificate relies on legacy Common Name field, use SANs instead');
  return { text: notValidFor(host, names), alert: ALERTS.badCertificate };
}

function outOfTime(nowMs: number, relation: 'before' | 'after', limitMs: number): Problem {
  const compared = `current time ${goTime(nowMs)} is ${relation} ${goTime(limitMs)}`;
  return invalid(`certificate has expired or is not yet valid: ${compared}`, ALERTS.expired);
}

/** A time as Go's errors have it: `2026-12-19T02:08:56Z`. */
function goTime(ms: number): string {
  return Number.isNaN(ms) ? 'unknown' : new Date(ms).toISOString().replace(/\.\d+/, '');
}

/** Go's hint at an authority that might have been meant. */
function hintAt(problem: string, { x509 }: ParsedCertificate): string {
  const { O: organization } = x509.toLegacyObject().subject as { readonly O?: string | string[] };
  const names = [commonName(x509), [organization ?? ''].flat()[0]];
  const name = names.find(Boolean) ?? `serial:${BigInt(`0x${x509.serialNumber}`)}`;
  return (
    ` (possibly because of ${quoted(problem)} while trying to verify ` +
    `candidate authority certificate ${quoted(name)})`
  );
}

/** Whether the chain has the authority already, be it by another certificate: else it could turn. */
function isIn(chain: Chain, { subject, publicKeyInfo, extensions }: ParsedCertificate): boolean {
  return chain.some(
    (one) =>
      one.subject === subject &&
      one.publicKeyInfo === publicKeyInfo &&
      one.extensions.names?.encoded === extensions.names?.encoded,
  );
}

/** Whether a certificate, and those below it, may be used so. */
function isFor(usage: string, { extensions: { usages } }: ParsedCertificate): boolean {
  return usages.length === 0 || usages.includes(ANY_USAGE) || usages.includes(usage);
}

/** Go's text for a name in the chain that an authority above it forbids. */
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
