/**
 * A cluster member and its JSON form, which etcd uses in raft conf-change contexts, in the
 * `members` bucket and on the peer port. The id is a bare 64-bit number there, so ordinary JSON
 * numbers would lose digits.
 */
import type { MemberId } from '../../base/ids.ts';
import { MembershipError } from './membership-error.ts';

export interface ClusterMember {
  readonly id: MemberId;
  readonly peerURLs: readonly string[];
  readonly isLearner: boolean;
  /** Empty until the member publishes its attributes, unless `--initial-cluster` names it. */
  readonly name: string;
  readonly clientURLs: readonly string[];
}

/**
 * Whether the member has run in its cluster: publishing takes a committed entry. A learner may have
 * no client URL, and an initial member has a name from the start.
 */
export function hasPublished({ clientURLs, isLearner, name }: ClusterMember): boolean {
  return clientURLs.length > 0 || (isLearner && name !== '');
}

/** Lowercase hex without padding: the text form of every id. */
export function hexId(id: bigint): string {
  return BigInt.asUintN(64, id).toString(16);
}

/** A member's published attributes as Go prints them, for log messages. */
export function attributesText({
  name,
  clientURLs,
}: Pick<ClusterMember, 'name' | 'clientURLs'>): string {
  return `{Name:${name} ClientURLs:[${clientURLs.join(' ')}]}`;
}

const ID_MAX = (1n << 64n) - 1n;
const DIGITS_MAX = String(ID_MAX).length;

/** Whether the text is a 64-bit number in decimal, as ids are written in JSON. */
export function isDecimalId(text: string): boolean {
  return text.length <= DIGITS_MAX && /^\d+$/.test(text) && BigInt(text) <= ID_MAX;
}

/** Encodes a member as Go does: same field order, `omitempty`, and HTML characters escaped. */
export function memberJson(member: ClusterMember): string {
  const fields = [`"id":${BigInt.asUintN(64, member.id)}`, `"peerURLs":${goJson(member.peerURLs)}`];
  if (member.isLearner) fields.push('"isLearner":true');
  if (member.name !== '') fields.push(`"name":${goJson(member.name)}`);
  if (member.clientURLs.length > 0) fields.push(`"clientURLs":${goJson(member.clientURLs)}`);
  return `{${fields.join(',')}}`;
}

/**
 * The context of a change of peer URLs. etcd-ts applies only the URLs, but etcd up to 3.5.30 and
 * 3.6.11 also copies `isLearner` into its member list, and then ignores the learner's promotion.
 */
export function updateJson(id: MemberId, peerURLs: readonly string[], isLearner: boolean): string {
  return memberJson({ id, peerURLs, isLearner, name: '', clientURLs: [] });
}

/** The context of a conf change that promotes a learner. */
export function promoteJson(id: MemberId): string {
  return `{"id":${BigInt.asUintN(64, id)},"peerURLs":null,"isPromote":true}`;
}

/** JSON as Go's encoder writes it: `<`, `>`, `&` and the two line separators become \u escapes. */
export function goJson(value: unknown): string {
  return JSON.stringify(value).replace(
    /[<>&\u2028\u2029]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}

/** A conf change's context: a member, with `isPromote` when a learner becomes a voter. */
export interface ConfChangeContext extends ClusterMember {
  readonly isPromote: boolean;
}

/** Parses {@link memberJson} output, or etcd's. Throws MembershipError if it is malformed. */
export function parseMember(json: string): ConfChangeContext {
  return memberOf(parseJson(json), json);
}

/** Parses the member list served on the peer port. Throws MembershipError if it is malformed. */
export function parseMembers(json: string): ClusterMember[] {
  const raw = parseJson(json);
  if (!Array.isArray(raw)) throw badMember(json);
  return raw.map((item) => plain(memberOf(item, json)));
}

/** Copies only the ClusterMember fields, dropping extras such as `isPromote`. */
export function plain({ id, peerURLs, isLearner, name, clientURLs }: ClusterMember): ClusterMember {
  return { id, peerURLs, isLearner, name, clientURLs };
}

function parseJson(json: string): unknown {
  try {
    // Inside a JSON string a quote is escaped, so this pattern only matches the field itself.
    return JSON.parse(json.replace(/"id"\s*:\s*(\d+)/g, '"id":"$1"'));
  } catch (cause) {
    throw new MembershipError(
      'MEMBERSHIP_BAD_JSON',
      `member JSON cannot be parsed: ${json}`,
      cause,
    );
  }
}

function memberOf(raw: unknown, json: string): ConfChangeContext {
  if (typeof raw !== 'object' || raw === null) throw badMember(json);
  const fields = raw as Record<string, unknown>;
  const id = fields['id'];
  if (typeof id !== 'string' || !isDecimalId(id)) throw badMember(json);
  return {
    id: BigInt(id),
    peerURLs: stringList(fields['peerURLs'], json),
    isLearner: fields['isLearner'] === true,
    name: typeof fields['name'] === 'string' ? fields['name'] : '',
    clientURLs: stringList(fields['clientURLs'], json),
    isPromote: fields['isPromote'] === true,
  };
}

function stringList(value: unknown, json: string): string[] {
  if (value === undefined || value === null) return [];
  if (!Array.isArray(value) || !value.every((item) => typeof item === 'string')) {
    throw badMember(json);
  }
  return value;
}

function badMember(json: string): MembershipError {
  return new MembershipError('MEMBERSHIP_BAD_JSON', `invalid member JSON: ${json}`);
}

/** The name of a member, or its ID if it has not started yet. */
export function nameOf({ name, id }: Pick<ClusterMember, 'name' | 'id'>): string {
  return name || hexId(id);
}
