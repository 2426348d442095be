/**
 * Name constraints (RFC 5280 section 4.2.1.10), by which a CA restricts the names of certificates
 * issued under it. Rules and error messages follow Go's `crypto/x509`.
 */
import { isIP } from 'node:net';
import { quoted } from '../../../member/config/go-values.ts';
import { type AlternativeNames, addressText } from './alternative-names.ts';
import { type DerElement, elementAt, elementsIn, expect, malformed, SEQUENCE } from './der.ts';

type Kind = 'IP address' | 'DNS name' | 'URI' | 'email address';

/** One permitted or excluded range of names (a GeneralSubtree). */
interface Subtree {
  readonly kind: Kind;
  /** A domain or a mailbox; for addresses the network as Go writes it, `10.0.0.0/8`. */
  readonly text: string;
  /** An address and its mask. */
  readonly network?: Buffer;
}

export interface NameConstraints {
  readonly permitted: readonly Subtree[];
  readonly excluded: readonly Subtree[];
  /** Whether there are constraints for names of other kinds, which we cannot check. */
  readonly hasUnknown: boolean;
}

/** Limit on the number of names times the number of constraints. */
export const CONSTRAINT_COMPARISONS_MAX = 250_000;

const PERMITTED = 0xa0;
const EXCLUDED = 0xa1;
const KINDS: ReadonlyMap<number, Kind> = new Map([
  [0x81, 'email address'],
  [0x82, 'DNS name'],
  [0x86, 'URI'],
  [0x87, 'IP address'],
]);

/** Parses the extension. Throws TLS_DER if it is malformed or empty. */
export function nameConstraints(value: Buffer | undefined): NameConstraints | undefined {
  if (value === undefined) return undefined;
  const lists = elementsIn(value, expect(SEQUENCE, elementAt(value, 0, value.length)));
  const hasUnknownTag = lists.some(({ tag }) => tag !== PERMITTED && tag !== EXCLUDED);
  const subtrees = (listTag: number): DerElement[] =>
    lists
      .filter(({ tag }) => tag === listTag)
      .flatMap((list) => elementsIn(value, list))
      .map((subtree) => elementAt(value, expect(SEQUENCE, subtree).start, subtree.end));
  const [permitted, excluded] = [subtrees(PERMITTED), subtrees(EXCLUDED)];
  const all = [...permitted, ...excluded];
  if (hasUnknownTag || all.length === 0) throw malformed();
  const read = (bases: readonly DerElement[]): Subtree[] =>
    bases.flatMap((base) => subtreeOf(value, base));
  return {
    permitted: read(permitted),
    excluded: read(excluded),
    hasUnknown: all.some(({ tag }) => !KINDS.has(tag)),
  };
}

function subtreeOf(der: Buffer, { tag, start, end }: DerElement): Subtree[] {
  const kind = KINDS.get(tag);
  if (kind === undefined) return [];
  const bytes = der.subarray(start, end);
  if (kind !== 'IP address') {
    const text = bytes.toString('latin1');
    if (/[^!-~]/.test(text) || text.endsWith('.')) throw malformed();
    return [{ kind, text }];
  }
  if (bytes.length !== 8 && bytes.length !== 32) throw malformed();
  const mask = bytes.subarray(bytes.length / 2);
  const bits = [...mask].map((byte) => byte.toString(2).padStart(8, '0')).join('');
  if (bits.includes('01')) throw malformed();
  const address = addressText(bytes.subarray(0, bytes.length / 2));
  const prefix = bits.replaceAll('0', '').length;
  return [{ kind, text: `${address}/${prefix}`, network: bytes }];
}

/** A subject alternative name, prepared for matching. */
interface Name {
  readonly kind: Kind;
  /** The name as it appears in the certificate. */
  readonly text: string;
  /** The domain part; empty for IP addresses. */
  readonly domain: string;
  readonly address?: Buffer;
}

/** Go's error message if a name violates the CA's constraints; undefined if all are allowed. */
export function forbiddenName(
  names: AlternativeNames,
  { permitted, excluded }: NameConstraints,
): string | undefined {
  const all = namesOf(names);
  if (typeof all === 'string') return all;
  if (all.length * (permitted.length + excluded.length) > CONSTRAINT_COMPARISONS_MAX) {
    return 'too many names to compare with the constraints';
  }
  for (const name of all) {
    const allowed = permitted.filter(({ kind }) => kind === name.kind);
    if (allowed.length > 0 && !allowed.some((subtree) => isWithin(name, subtree))) {
      return `${name.kind} ${quoted(name.text)} is not permitted by any constraint`;
    }
    const forbidden = excluded.find(
      (subtree) => isWithin(name, subtree) || wildcardCovers(name, subtree),
    );
    if (forbidden !== undefined) {
      const constraint = quoted(forbidden.text);
      return `${name.kind} ${quoted(name.text)} is excluded by constraint ${constraint}`;
    }
  }
  return undefined;
}

/** The names in the order that Go checks them, or Go's error message for an unusable name. */
function namesOf({ addresses, dnsNames, uris, emails }: AlternativeNames): Name[] | string {
  const named: Name[] = [];
  for (const text of uris) {
    const host = /^[a-z][a-z\d+.-]*:\/\/(?:[^/?#@]*@)?([^/?#]*)/i.exec(text)?.[1] ?? '';
    const domain = host.replace(/:\d*$/, '');
    if (host === '') {
      return `URI with empty host (${quoted(text)}) cannot be matched against constraints`;
    }
    if (isIP(domain) !== 0 || /^\[.*\]$/.test(domain)) {
      return `URI with IP (${quoted(text)}) cannot be matched against constraints`;
    }
    named.push({ kind: 'URI', text, domain });
  }
  for (const text of emails) {
    const domain = /^[\w.!#$%&'*+/=?^`{|}~-]+@([^@]+)$/.exec(text)?.[1];
    if (domain === undefined) return `cannot parse rfc822Name ${quoted(text)}`;
    named.push({ kind: 'email address', text, domain });
  }
  const invalid = dnsNames.find((name) => /[^!-~]|\.\.|\.$/.test(name));
  if (invalid !== undefined) return `x509: cannot parse dnsName ${quoted(invalid)}`;
  return [
    ...addresses.map(
      (address) =>
        ({ kind: 'IP address', text: addressText(address), domain: '', address }) as const,
    ),
    ...dnsNames.map((text) => ({ kind: 'DNS name', text, domain: text }) as const),
    ...named,
  ];
}

function isWithin({ kind, text, domain, address }: Name, subtree: Subtree): boolean {
  if (kind !== subtree.kind) return false;
  if (address !== undefined) return isInNetwork(address, subtree.network);
  if (subtree.text.includes('@')) return isSameMailbox(text, subtree.text);
  return isInDomain(domain.toLowerCase(), subtree.text.toLowerCase());
}

function isInNetwork(address: Buffer, network: Buffer | undefined): boolean {
  if (network?.length !== address.length * 2) return false;
  return address.every((byte, at) => {
    const mask = network[address.length + at] ?? 0;
    return (byte & mask) === ((network[at] ?? 0) & mask);
  });
}

function isSameMailbox(one: string, other: string): boolean {
  const [local, domain = ''] = one.split('@');
  const [otherLocal, otherDomain = ''] = other.split('@');
  return local === otherLocal && domain.toLowerCase() === otherDomain.toLowerCase();
}

/** Whether `domain` equals `other` or is a subdomain. A leading dot matches only subdomains. */
function isInDomain(domain: string, other: string): boolean {
  if (other === '' || domain === other) return true;
  return domain.endsWith(other.startsWith('.') ? other : `.${other}`);
}

/** Whether a wildcard such as `*.example.com` covers an excluded name such as `a.example.com`. */
function wildcardCovers({ kind, domain }: Name, subtree: Subtree): boolean {
  if (kind === 'IP address' || kind !== subtree.kind || !domain.startsWith('*.')) return false;
  const parent = /^[^.]*(\..+)$/.exec(subtree.text)?.[1];
  return parent?.toLowerCase() === domain.slice(1).toLowerCase();
}
