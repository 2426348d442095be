/**
 * The tree as rows of the key-value store, so that it is replicated, restored and backed up with
 * everything else, and any member can carry it:
 *
 *     <prefix>index           the index of the last event, decimal
 *     <prefix>node<path>      a StoredNode
 *     <prefix>event/<000-999> a StoredEvent, by its index modulo 1000
 */
import { fromLatin1, latin1 } from '../base/bytes.ts';
import { StoredEvent, StoredNode } from '../pb/index.ts';
import { indexOf, isRemoval, type TreeEvent, type WriteAction } from './event.ts';
import { HISTORY_EVENTS } from './history.ts';
import { type NodeView, shown, type V2Node } from './node.ts';

/** The v3 key prefix reserved for the v2 tree. */
export const ROW_PREFIX = '_etcd-ts/v2/';
export const INDEX_KEY: string = `${ROW_PREFIX}index`;
const NODE_PREFIX = `${ROW_PREFIX}node`;
const EVENT_PREFIX = `${ROW_PREFIX}event/`;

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

export function decodeNode(bytes: Uint8Array): V2Node {
  return treeNode(StoredNode.decode(bytes));
}

export function indexRow(index: number): Row {
  return { key: INDEX_KEY, value: fromLatin1(String(index)) };
}

export function decodeIndex(bytes: Uint8Array): number {
  return Number(latin1(bytes));
}

export function eventRow(event: TreeEvent, timeNs: bigint): Row {
  const slot = String(indexOf(event) % HISTORY_EVENTS).padStart(3, '0');
  const { action, node, prevNode, isRefresh: refresh } = event;
  const value = StoredEvent.encode({
    action,
    path: fromLatin1(node.path),
    node: storedNode(node),
    prevNode: prevNode === undefined ? undefined : storedNode(prevNode),
    refresh,
    timeNs,
  });
  return { key: EVENT_PREFIX + slot, value };
}

export function decodeEvent(bytes: Uint8Array): TreeEvent {
  const stored = StoredEvent.decode(bytes);
  const path = latin1(stored.path);
  const prevNode =
    stored.prevNode === undefined
      ? undefined
      : shown(path, treeNode(stored.prevNode), stored.timeNs);
  const action = stored.action as WriteAction;
  const node = shown(path, treeNode(stored.node ?? StoredNode.create({})), stored.timeNs);
  const event = { action, node, prevNode, isRefresh: stored.refresh };
  return isRemoval(event) ? { ...event, node: { ...node, value: undefined } } : event;
}

function storedNode(node: V2Node | NodeView): StoredNode {
  const { isDirectory: directory, createdIndex, modifiedIndex, expiresNs } = node;
  const value = fromLatin1(node.value ?? '');
  return { directory, value, createdIndex, modifiedIndex, expiresNs };
}

function treeNode({ directory, value, ...stored }: StoredNode): V2Node {
  return { isDirectory: directory, value: latin1(value), ...stored };
}
