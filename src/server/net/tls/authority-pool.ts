/** A set of CA certificates, indexed by subject for issuer lookup. */
import type { ParsedCertificate } from './parsed-certificate.ts';

export class AuthorityPool {
  readonly #all = new Set<string>();
  readonly #bySubject = new Map<string, ParsedCertificate[]>();

  constructor(certificates: Iterable<ParsedCertificate>) {
    for (const certificate of certificates) {
      if (this.#all.has(certificate.der)) continue;
      this.#all.add(certificate.der);
      this.#bySubject.getOrInsert(certificate.subject, []).push(certificate);
    }
  }

  has({ der }: ParsedCertificate): boolean {
    return this.#all.has(der);
  }

  /**
   * All candidates whose subject equals the certificate's issuer; several CAs may share a name.
   * Candidates with a matching key identifier come first.
   */
  issuersOf({ issuer, extensions }: ParsedCertificate): readonly ParsedCertificate[] {
    const candidates = this.#bySubject.get(issuer) ?? [];
    if (candidates.length < 2) return candidates;
    const issuerKeyId = extensions.authorityKeyId;
    const distance = ({ extensions: { subjectKeyId } }: ParsedCertificate): number => {
      if (subjectKeyId === issuerKeyId) return 0;
      return subjectKeyId === '' || issuerKeyId === '' ? 1 : 2;
    };
    return candidates.toSorted((one, other) => distance(one) - distance(other));
  }
}
