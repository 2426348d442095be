/**
 * The store of an etcd that served this API itself, up to 3.5: reads its document, and carries out the
 * writes that its log has behind it. What comes out are rows for {@link Replica}.
 */
import { latin1 } from '../base/bytes.ts';
import { utf8Bytes } from '../base/utf8.ts';
import type { V2Request } from '../pb/index.ts';
import type { TreeEvent, WriteAction } from './event.ts';
import { type ExpiryNs, type ShownNode, STAYS, type V2Node } from './node.ts';
import { childOf, isBelow, ROOT } from './paths.ts';
import { Replica } from './replica.ts';
import type { WriteRequest } from './requests.ts';
import { eventRow, indexRow, nodeRow, type Row } from './rows.ts';

/** The directory that such an etcd keeps its own members in. */
const OWN_DIRECTORY = '/0';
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

/** The document in a .snap file, as far as it is wanted here. */
export interface StoreDocument {
  readonly Root: DocumentNode;
  readonly CurrentIndex?: number;
  readonly WatcherHub?: {
    readonly EventHistory?: {
      readonly Queue?: { readonly Events?: readonly (DocumentEvent | null)[] };
    };
  };
}

export class FormerStore {
  readonly #replica = new Replica([KEYS_DIRECTORY]);
  /** By key. */
  readonly #rows = new Map<string, Uint8Array>();
  #index = 0;

  /** Whether clients have left anything. */
  get hasContent(): boolean {
    return this.#rows.size > 0;
  }

  /** Reads the document of the newest .snap file. */
  read(document: StoreDocument): void {
    this.#index = document.CurrentIndex ?? 0;
    for (const [path, node] of nodesOf(document.Root)) this.#keep(nodeRow(path, node));
    const events = document.WatcherHub?.EventHistory?.Queue?.Events ?? [];
    for (const event of events) {
      const kept = event === null ? undefined : eventOf(event);
      if (kept !== undefined && this.hasContent) this.#keep(eventRow(kept, momentOf(kept)));
    }
    this.#load([indexRow(this.#index)]);
  }

  /** Something happened that is not kept here, but counts: a member was added, or told its name. */
  skipIndex(): void {
    this.#index++;
    this.#load([indexRow(this.#index)]);
  }

  /** Carries out an entry of the log. One that the store refused then, it refuses again. */
  apply(request: V2Request): void {
    const nowNs = request.time;
    const { changes } =
      request.method === 'SYNC'
        ? this.#replica.tryExpiry(nowNs)
        : this.#replica.try(writesOf(request), nowNs);
    if (changes === undefined) return;
    const { put, removed, removedBelow } = changes;
    for (const key of removed) this.#drop(key);
    for (const prefix of removedBelow) {
      for (const key of this.#rows.keys()) if (key.startsWith(prefix)) this.#drop(key);
    }
    for (const row of put) this.#keep(row);
    this.#index = this.#replica.index;
    // A sweep takes so many nodes at a time.
    if (request.method === 'SYNC') this.apply(request);
  }

  /** All rows; the one with the index comes last. */
  get rows(): readonly Row[] {
    const rows = Array.from(this.#rows, ([key, value]) => ({ key, value }));
    const index = indexRow(this.#index);
    return [...rows.filter(({ key }) => key !== index.key), index];
  }

  #drop(key: string): void {
    this.#rows.delete(key);
    this.#replica.load([{ key, value: undefined }]);
  }

  #keep(row: Row): void {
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

/** Nodes of clients by path, directories before what they hold. */
function* nodesOf(root: DocumentNode): Iterable<[string, V2Node]> {
  const ahead: [string, DocumentNode][] = [[ROOT, root]];
  for (let next = ahead.pop(); next !== undefined; next = ahead.pop()) {
    const [path, node] = next;
    if (path === OWN_DIRECTORY) continue;
    if (path !== ROOT && path !== KEYS_DIRECTORY) yield [path, treeNode(node)];
    for (const [name, child] of Object.entries(node.Children ?? {})) {
      ahead.push([childOf(path, bytesOf(name)), child]);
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

/** Undefined for an event about etcd's own members. */
function eventOf({ action, node, prevNode, refresh }: DocumentEvent): TreeEvent | undefined {
  const path = bytesOf(node.key ?? ROOT);
  if (path === OWN_DIRECTORY || isBelow(path, OWN_DIRECTORY)) return undefined;
  const former = prevNode === undefined ? undefined : shownNode(path, prevNode);
  return { action, node: shownNode(path, node), prevNode: former, isRefresh: refresh ?? false };
}

function shownNode(path: string, node: EventNode): ShownNode {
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

/** A time as Go writes it, in the zone of the server. */
function timeOf(text: string): ExpiryNs {
  const [, seconds = '', decimals = '', zone = 'Z'] = TIME.exec(text) ?? [];
  if (text === NO_TIME || seconds === '') return STAYS;
  // oxlint-disable-next-line no-restricted-globals -- a text with its zone is read, no clock
  return BigInt(Date.parse(seconds + zone)) * NS_PER_MS + BigInt(decimals.padEnd(9, '0'));
}

/** About when an event happened: the time to live that it shows was left then. */
function momentOf({ node, prevNode }: TreeEvent): bigint {
  const { expiresNs, ttlS } = node.expiresNs === STAYS && prevNode !== undefined ? prevNode : node;
  return expiresNs === STAYS ? 0n : expiresNs - BigInt(ttlS) * 1000n * NS_PER_MS;
}
