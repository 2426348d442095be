/**
 * The tree as rows of the key-value store, so that it is replicated, restored and backed up with
 * everything else, and any member can carry it:
 *
 *     <prefix>index           the index of the last event, decimal
 *     <prefix>node<path>      a StoredNode
 *     <prefix>event/<000-999> a StoredEvent, by its index modulo 1000
 *
 * A v3 client can put anything there, so each decoder returns undefined for what v2 cannot have written.
 */
import { fromLatin1, latin1 } from '../base/bytes.ts';
import { type MessageCodec, StoredEvent, StoredNode, WireError } from '../pb/index.ts';
import { indexOf, isRemoval, type TreeEvent, WRITE_ACTIONS } from './event.ts';
import { HISTORY_EVENTS } from './history.ts';
import { type NodeView, shown, type V2Node } from './node.ts';

/** The v3 key prefix reserved for the v2 tree. */
export const ROW_PREFIX = '_etcd-ts/v2/';
export const INDEX_KEY: string = `${ROW_PREFIX}index`;
const NODE_PREFIX = `${ROW_PREFIX}node`;
const EVENT_PREFIX = `${ROW_PREFIX}event/`;
/** The first key after the reserved ones. */
export const ROW_END: string = `${ROW_PREFIX.slice(0, -1)}0`;
export const ROW_SPAN: { readonly start: Uint8Array; readonly end: Uint8Array } = {
  start: fromLatin1(ROW_PREFIX),
  end: fromLatin1(ROW_END),
};

/** The directory of v2 users and roles, as in etcd's store. */
export const AUTH_DIRECTORY = '/2';
/** The file that holds `true` while v2 auth is enabled. */
export const AUTH_ENABLED_PATH: string = `${AUTH_DIRECTORY}/enabled`;
export const AUTH_ENABLED_KEY: string = nodeKey(AUTH_ENABLED_PATH);

export function isRowKey(key: Uint8Array): boolean {
  for (let at = 0; at < ROW_PREFIX.length; at++)
    if (key[at] !== ROW_PREFIX.charCodeAt(at)) return false;
  return true;
}

/** The row of the user without whom v2 auth cannot be enabled. */
export const AUTH_ROOT_KEY: string = nodeKey(`${AUTH_DIRECTORY}/users/root`);

/** What the row {@link AUTH_ENABLED_KEY} says; undefined if a v3 client has put something else there. */
export function decodeAuthEnabled(value: Uint8Array): boolean | undefined {
  const text = decodeNode(value)?.value;
  return text === 'true' || text === 'false' ? text === 'true' : undefined;
}

/** A v3 key-value pair. The key is a byte string (latin1). */
export interface Row {
  readonly key: string;
  readonly value: Uint8Array;
}

/** What a row stores, according to its key. */
export type ParsedRowKey =
  | { readonly kind: 'index' }
  | { readonly kind: 'node'; readonly path: string }
  | { readonly kind: 'event' };

export function parseRowKey(key: string): ParsedRowKey | undefined {
  if (key === INDEX_KEY) return { kind: 'index' };
  if (key.startsWith(EVENT_PREFIX)) return { kind: 'event' };
  if (key.startsWith(`${NODE_PREFIX}/`))
    return { kind: 'node', path: key.slice(NODE_PREFIX.length) };
  return undefined;
}

export function nodeKey(path: string): string {
  return NODE_PREFIX + path;
}

export function nodeRow(path: string, node: V2Node): Row {
  return { key: nodeKey(path), value: StoredNode.encode(storedNode(node)) };
}

export function decodeNode(bytes: Uint8Array): V2Node | undefined {
  const stored = decodeMessage(StoredNode, bytes);
  return isWritten(stored) ? treeNode(stored) : undefined;
}

export function indexRow(index: number): Row {
  return { key: INDEX_KEY, value: fromLatin1(String(index)) };
}

export function decodeIndex(bytes: Uint8Array): number | undefined {
  const text = latin1(bytes);
  return /^\d+$/.test(text) && Number(text) < Number.MAX_SAFE_INTEGER ? Number(text) : undefined;
}

export function eventRow(event: TreeEvent, timeNs: bigint): Row {
  const { action, node, prevNode, isRefresh: refresh } = event;
  const value = StoredEvent.encode({
    action,
    path: fromLatin1(node.path),
    node: storedNode(node),
    prevNode: prevNode === undefined ? undefined : storedNode(prevNode),
    refresh,
    timeNs,
  });
  return { key: eventKey(indexOf(event)), value };
}

function eventKey(index: number): string {
  return EVENT_PREFIX + String(index % HISTORY_EVENTS).padStart(3, '0');
}

export function decodeEvent({ key, value }: Row): TreeEvent | undefined {
  const stored = decodeMessage(StoredEvent, value);
  if (!isWritten(stored?.node) || key !== eventKey(stored.node.modifiedIndex)) return undefined;
  const action = WRITE_ACTIONS.find((known) => known === stored.action);
  if (action === undefined) return undefined;
  const path = latin1(stored.path);
  const prevNode =
    stored.prevNode === undefined
      ? undefined
      : shown(path, treeNode(stored.prevNode), stored.timeNs);
  const node = shown(path, treeNode(stored.node), stored.timeNs);
  const event = { action, node, prevNode, isRefresh: stored.refresh };
  return isRemoval(event) ? { ...event, node: { ...node, value: undefined } } : event;
}

function decodeMessage<T>(codec: MessageCodec<T>, bytes: Uint8Array): T | undefined {
  try {
    return codec.decode(bytes);
  } catch (error) {
    if (error instanceof WireError) return undefined;
    throw error;
  }
}

/** An empty value, and some texts, decode as a message without fields. A larger index saturates. */
function isWritten(node: StoredNode | undefined): node is StoredNode {
  const index = node?.modifiedIndex ?? 0;
  return index > 0 && index < Number.MAX_SAFE_INTEGER;
}

function storedNode(node: V2Node | NodeView): StoredNode {
  const { isDirectory: directory, createdIndex, modifiedIndex, expiresNs } = node;
  const value = fromLatin1(node.value ?? '');
  return { directory, value, createdIndex, modifiedIndex, expiresNs };
}

function treeNode({ directory, value, ...stored }: StoredNode): V2Node {
  return { isDirectory: directory, value: latin1(value), ...stored };
}
