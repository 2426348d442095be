/**
 * Rebuilds the v2 store of etcd 3.5 or older: loads its JSON snapshot, then replays the WAL entries
 * after it. Produces rows for {@link Replica}.
 */
import { latin1 } from '../base/bytes.ts';
import { utf8Bytes } from '../base/utf8.ts';
import type { V2Request } from '../pb/index.ts';
import type { TreeEvent, WriteAction } from './event.ts';
import { type ExpiryNs, NO_EXPIRY, type NodeView, type V2Node } from './node.ts';
import { childOf, isBelow, ROOT } from './paths.ts';
import { Replica } from './replica.ts';
import type { WriteRequest } from './requests.ts';
import { eventRow, indexRow, nodeRow, type Row } from './rows.ts';

/** The directory in which etcd stores the cluster membership. */
const MEMBERSHIP_DIRECTORY = '/0';
const KEYS_DIRECTORY = '/1';
const NO_TIME = '0001-01-01T00:00:00Z';
const NS_PER_MS = 1_000_000n;

interface DocumentNode {
  readonly CreatedIndex: number;
  readonly ModifiedIndex: number;
  readonly ExpireTime: string;
  readonly Value: string;
  /** Null for a file. */
  readonly Children: Readonly<Record<string, DocumentNode>> | null;
}

interface DocumentEvent {
  readonly action: WriteAction;
  readonly node: EventNode;
  readonly prevNode?: EventNode;
  readonly refresh?: boolean;
}

interface EventNode {
  readonly key?: string;
  readonly value?: string;
  readonly dir?: boolean;
  readonly expiration?: string;
  readonly ttl?: number;
  readonly modifiedIndex?: number;
  readonly createdIndex?: number;
}

/** The fields that are used from the JSON in a .snap file. */
export interface StoreDocument {
  readonly Root: DocumentNode;
  readonly CurrentIndex?: number;
  readonly WatcherHub?: {
    readonly EventHistory?: {
      readonly Queue?: { readonly Events?: readonly (DocumentEvent | null)[] };
    };
  };
}

export class EtcdV2Store {
  readonly #replica = new Replica([KEYS_DIRECTORY]);
  readonly #rows = new Map<string, Uint8Array>();
  #index = 0;

  /** Whether the store contains client data. */
  get hasContent(): boolean {
    return this.#rows.size > 0;
  }

  /** Loads the JSON of the newest .snap file. */
  read(document: StoreDocument): void {
    this.#index = document.CurrentIndex ?? 0;
    for (const [path, node] of nodesOf(document.Root)) this.#putRow(nodeRow(path, node));
    const events = document.WatcherHub?.EventHistory?.Queue?.Events ?? [];
    for (const event of events) {
      const converted = event === null ? undefined : eventOf(event);
      if (converted !== undefined && this.hasContent)
        this.#putRow(eventRow(converted, estimateTimeNs(converted)));
    }
    this.#load([indexRow(this.#index)]);
  }

  /** Advances the index for a write that is not imported: a member add or attribute update. */
  skipIndex(): void {
    this.#index++;
    this.#load([indexRow(this.#index)]);
  }

  /** Replays a WAL entry. A request that etcd rejected is rejected here too. */
  apply(request: V2Request): void {
    const nowNs = request.time;
    const { changes } =
      request.method === 'SYNC'
        ? this.#replica.tryExpiry(nowNs)
        : this.#replica.try(writesOf(request), nowNs);
    if (changes === undefined) return;
    const { put, removed, removedBelow } = changes;
    for (const key of removed) this.#deleteRow(key);
    for (const prefix of removedBelow) {
      for (const key of this.#rows.keys()) if (key.startsWith(prefix)) this.#deleteRow(key);
    }
    for (const row of put) this.#putRow(row);
    this.#index = this.#replica.index;
    // `tryExpiry` handles a limited number of nodes, so repeat until none is left.
    if (request.method === 'SYNC') this.apply(request);
  }

  /** The store as v3 key-value pairs (see `rows.ts`). The pair with the v2 store index is last. */
  get rows(): readonly Row[] {
    const rows = Array.from(this.#rows, ([key, value]) => ({ key, value }));
    const index = indexRow(this.#index);
    return [...rows.filter(({ key }) => key !== index.key), index];
  }

  #deleteRow(key: string): void {
    this.#rows.delete(key);
    this.#replica.load([{ key, value: undefined }]);
  }

  #putRow(row: Row): void {
    this.#rows.set(row.key, row.value);
    this.#load([row]);
  }

  #load(rows: readonly Row[]): void {
    this.#replica.load(rows);
  }
}

function writesOf(request: V2Request): WriteRequest[] {
  const { method, dir: isDirectory, prevIndex, prevExist, recursive: isRecursive } = request;
  const path = bytesOf(request.path).replace(/(?<=.)\/$/, '');
  const value = bytesOf(request.val);
  const expiresNs = request.expiration;
  const prevValue = bytesOf(request.prevValue);
  const node = { path, value, isDirectory, expiresNs };
  switch (method) {
    case 'PUT': {
      const isRefresh = request.refresh ?? false;
      return [{ kind: 'set', ...node, prevValue, prevIndex, prevExist, isRefresh }];
    }
    case 'POST':
      return [{ kind: 'add', ...node }];
    case 'DELETE':
      return [{ kind: 'delete', path, isDirectory, isRecursive, prevValue, prevIndex }];
    default:
      return [];
  }
}

/** Yields the client-created nodes with their paths, parents before children. */
function* nodesOf(root: DocumentNode): Iterable<[string, V2Node]> {
  const stack: [string, DocumentNode][] = [[ROOT, root]];
  for (let next = stack.pop(); next !== undefined; next = stack.pop()) {
    const [path, node] = next;
    if (path === MEMBERSHIP_DIRECTORY) continue;
    if (path !== ROOT && path !== KEYS_DIRECTORY) yield [path, treeNode(node)];
    for (const [name, child] of Object.entries(node.Children ?? {})) {
      stack.push([childOf(path, bytesOf(name)), child]);
    }
  }
}

function treeNode(node: DocumentNode): V2Node {
  return {
    isDirectory: node.Children !== null,
    value: bytesOf(node.Value),
    createdIndex: node.CreatedIndex,
    modifiedIndex: node.ModifiedIndex,
    expiresNs: timeOf(node.ExpireTime),
  };
}

/** Returns undefined for a membership event. */
function eventOf({ action, node, prevNode, refresh }: DocumentEvent): TreeEvent | undefined {
  const path = bytesOf(node.key ?? ROOT);
  if (path === MEMBERSHIP_DIRECTORY || isBelow(path, MEMBERSHIP_DIRECTORY)) return undefined;
  const previous = prevNode === undefined ? undefined : nodeView(path, prevNode);
  return { action, node: nodeView(path, node), prevNode: previous, isRefresh: refresh ?? false };
}

function nodeView(path: string, node: EventNode): NodeView {
  return {
    path,
    value: node.value === undefined ? undefined : bytesOf(node.value),
    isDirectory: node.dir ?? false,
    createdIndex: node.createdIndex ?? 0,
    modifiedIndex: node.modifiedIndex ?? 0,
    expiresNs: timeOf(node.expiration ?? NO_TIME),
    ttlS: node.ttl ?? 0,
  };
}

function bytesOf(text: string): string {
  return latin1(utf8Bytes(text));
}

const TIME = /^(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)(?:\.(\d{1,9}))?(Z|[+-]\d\d:\d\d)$/;

/** Parses a time in Go's RFC3339Nano format, with the server's zone offset. */
function timeOf(text: string): ExpiryNs {
  const [, seconds = '', decimals = '', zone = 'Z'] = TIME.exec(text) ?? [];
  if (text === NO_TIME || seconds === '') return NO_EXPIRY;
  // oxlint-disable-next-line no-restricted-globals -- parses a zoned time; reads no clock
  return BigInt(Date.parse(seconds + zone)) * NS_PER_MS + BigInt(decimals.padEnd(9, '0'));
}

/** Estimates when an event happened, as its expiration time minus its remaining TTL. */
function estimateTimeNs({ node, prevNode }: TreeEvent): bigint {
  const { expiresNs, ttlS } =
    node.expiresNs === NO_EXPIRY && prevNode !== undefined ? prevNode : node;
  return expiresNs === NO_EXPIRY ? 0n : expiresNs - BigInt(ttlS) * 1000n * NS_PER_MS;
}
