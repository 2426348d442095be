/**
 * Reads the v2-store document in a .snap file or snapshot message: who the members were at that point, and whether
 * clients had data in the v2 store. `v2-store-json.ts` writes such documents.
 */
import { EMPTY_BYTES } from '../../base/bytes.ts';
import type { MemberId } from '../../base/ids.ts';
import { utf8Text } from '../../base/utf8.ts';
import type { ClusterMember } from './member.ts';
import { ServerError } from './server-error.ts';
import type { Membership } from './stored-membership.ts';

export interface V2Store {
  readonly membership: Membership;
  /** Whether there are keys, users or roles of the v2 API, which no longer exists. */
  readonly hasUserContent: boolean;
}

/** A node of the store: a directory if it has children, else a value. */
interface Node {
  readonly value: string;
  readonly children: ReadonlyMap<string, Node>;
}

/** Throws SERVER_START_REFUSED for anything that is not such a document. */
export function readV2Store(data: Uint8Array): V2Store {
  const root = nodeOf(fieldOf(parsed(utf8Text(data) ?? ''), 'Root'));
  const own = root.children.get('0')?.children;
  const members = own?.get('members')?.children ?? NO_NODES;
  const removed = own?.get('removed_members')?.children ?? NO_NODES;
  return {
    membership: {
      members: [...members].map(([id, node]) => memberOf(idOf(id), node)),
      removed: [...removed.keys()].map(idOf),
      version: own?.get('version')?.value,
      downgradeTarget: undefined,
    },
    hasUserContent: [...root.children].some(([name, node]) => isUserContent(name, node)),
  };
}

/** The whole document. Throws SERVER_START_REFUSED if it is malformed. */
export function documentOf(data: Uint8Array | undefined): unknown {
  const document = parsed(utf8Text(data ?? EMPTY_BYTES) ?? '');
  nodeOf(fieldOf(document, 'Root'));
  return document;
}

/**
 * Whether a top-level directory has client data. As in etcd 3.6, empty directories that etcd itself
 * created are ignored.
 */
function isUserContent(name: string, { children }: Node): boolean {
  if (name === '0') return false;
  // Removing all v2 users and roles leaves two empty directories and a flag.
  if (name === '2') return [...children.values()].some((child) => child.children.size > 0);
  return children.size > 0;
}

function memberOf(id: MemberId, { children }: Node): ClusterMember {
  const raft = parsed(children.get('raftAttributes')?.value ?? '');
  // Missing until the member has published its attributes.
  const attributes = parsed(children.get('attributes')?.value ?? '{}');
  const name = fieldOf(attributes, 'name');
  return {
    id,
    peerURLs: textsOf(fieldOf(raft, 'peerURLs')),
    isLearner: fieldOf(raft, 'isLearner') === true,
    name: typeof name === 'string' ? name : '',
    clientURLs: textsOf(fieldOf(attributes, 'clientURLs')),
  };
}

const NO_NODES: ReadonlyMap<string, Node> = new Map();

/**
 * Levels below the root that are read: `0`, `members`, an ID, its attributes. Clients' directories
 * may be nested deeply enough to overflow the stack.
 */
const DEPTH_MAX = 4;

function nodeOf(raw: unknown, depth = 0): Node {
  const value = fieldOf(raw, 'Value');
  const children = fieldOf(raw, 'Children') ?? {};
  if (typeof value !== 'string' || typeof children !== 'object') throw malformed();
  if (depth === DEPTH_MAX) return { value, children: NO_NODES };
  const nodes = Object.entries(children).map(
    ([name, child]) => [name, nodeOf(child, depth + 1)] as const,
  );
  return { value, children: new Map(nodes) };
}

function idOf(hex: string): MemberId {
  if (!/^[0-9a-f]{1,16}$/.test(hex)) throw malformed();
  return BigInt(`0x${hex}`);
}

function textsOf(raw: unknown): string[] {
  const texts = raw ?? [];
  if (!Array.isArray(texts) || !texts.every((text) => typeof text === 'string')) throw malformed();
  return texts;
}

/** A field of a JSON object; undefined when it is missing or null. */
function fieldOf(raw: unknown, name: string): unknown {
  if (typeof raw !== 'object' || raw === null) throw malformed();
  return (raw as Record<string, unknown>)[name] ?? undefined;
}

function parsed(json: string): unknown {
  try {
    return JSON.parse(json);
  } catch (cause) {
    throw malformed(cause);
  }
}

function malformed(cause?: unknown): ServerError {
  const text = 'failed to read the cluster membership from the v2 store of a raft snapshot';
  return new ServerError('SERVER_START_REFUSED', text, cause);
}
