/** Executes v2 writes. Checks run in etcd's order, because clients see only the first error. */
import { TreeError } from './errors.ts';
import type { TreeEvent, WriteAction } from './event.ts';
import { type ExpiryNs, NO_EXPIRY, shown, type V2Node } from './node.ts';
import { childOf, parentOf, ROOT, stepsTo } from './paths.ts';
import type {
  AddRequest,
  Conditions,
  DeleteRequest,
  SetRequest,
  WriteRequest,
} from './requests.ts';
import type { V2Tree } from './tree.ts';

/** In-order keys are zero-padded to this length, so that they sort by creation. */
const NAME_DIGITS = 20;

/** The tree, index and time with which a write executes. */
export interface WriteContext {
  readonly tree: V2Tree;
  /** The v2 store index of this write, which becomes the event's `modifiedIndex`. */
  readonly index: number;
  readonly nowNs: bigint;
  /** Whether writes to `path` are forbidden. */
  readonly isReadOnly: (path: string) => boolean;
}

/** Derives the event action from a request's kind and conditions. */
export function actionOf(request: WriteRequest): Exclude<WriteAction, 'expire'> {
  if (request.kind === 'add') return 'create';
  if (request.kind === 'delete') return isConditional(request) ? 'compareAndDelete' : 'delete';
  if (request.prevExist === false) return 'create';
  if (isConditional(request)) return 'compareAndSwap';
  return request.prevExist === true ? 'update' : 'set';
}

/** Executes one request. If it throws TreeError, the tree is unchanged. */
export function write(request: WriteRequest, context: WriteContext): TreeEvent {
  if (request.kind === 'add') return add(request, context);
  if (request.kind === 'delete') {
    return isConditional(request) ? compareAndDelete(request, context) : remove(request, context);
  }
  return SETTERS[actionOf(request) as keyof typeof SETTERS](request, context);
}

/** Deletes an expired node and its descendants. */
export function expire(path: string, context: WriteContext): TreeEvent {
  return deleteNode(path, context.tree.get(path), 'expire', context);
}

const SETTERS = { create, compareAndSwap, update, set } as const;

function set(request: SetRequest, context: WriteContext): TreeEvent {
  const { path, isRefresh } = request;
  const { tree, nowNs } = context;
  const existing = findNode(path, tree);
  if (isRefresh && existing === undefined) tree.get(path);
  checkWritable(path, context);
  if (existing?.isDirectory === true) throw new TreeError(102, path);
  const value = isRefresh ? (existing?.value ?? '') : request.value;
  const event = createNode('set', { ...request, value }, context);
  const prevNode = existing === undefined ? undefined : shown(path, existing, nowNs);
  return { ...event, prevNode, isRefresh };
}

function create(request: SetRequest, context: WriteContext): TreeEvent {
  checkWritable(request.path, context);
  if (findNode(request.path, context.tree) !== undefined) throw new TreeError(105, request.path);
  return createNode('create', request, context);
}

function add(request: AddRequest, context: WriteContext): TreeEvent {
  const name = String(context.index).padStart(NAME_DIGITS, '0');
  return createNode('create', { ...request, path: childOf(request.path, name) }, context);
}

function update(request: SetRequest, context: WriteContext): TreeEvent {
  const { path, isRefresh } = request;
  checkWritable(path, context);
  const existing = context.tree.get(path);
  if (existing.isDirectory && request.value !== '') throw new TreeError(102, path);
  const value = isRefresh ? existing.value : request.value;
  return updateNode('update', { ...request, value }, existing, context);
}

function compareAndSwap(request: SetRequest, context: WriteContext): TreeEvent {
  const { path, isRefresh } = request;
  checkWritable(path, context);
  const existing = context.tree.get(path);
  if (existing.isDirectory) throw new TreeError(102, path);
  checkConditions(request, existing);
  const value = isRefresh ? existing.value : request.value;
  return updateNode('compareAndSwap', { ...request, value }, existing, context);
}

function remove(
  { path, isDirectory, isRecursive }: DeleteRequest,
  context: WriteContext,
): TreeEvent {
  checkWritable(path, context);
  const { tree } = context;
  const existing = tree.get(path);
  if (existing.isDirectory && !isRecursive) {
    if (!isDirectory) throw new TreeError(102, path);
    if (tree.childrenOf(path).size > 0) throw new TreeError(108, path);
  }
  return deleteNode(path, existing, 'delete', context);
}

function compareAndDelete(request: DeleteRequest, context: WriteContext): TreeEvent {
  const { path } = request;
  const existing = context.tree.get(path);
  if (existing.isDirectory) throw new TreeError(102, path);
  checkConditions(request, existing);
  return deleteNode(path, existing, 'compareAndDelete', context);
}

/** Creates a node and any missing parent directories. */
function createNode(
  action: WriteAction,
  { path, value, isDirectory, expiresNs }: Omit<AddRequest, 'kind'>,
  { tree, index, nowNs }: WriteContext,
): TreeEvent {
  const indexes = { createdIndex: index, modifiedIndex: index };
  for (const step of stepsTo(parentOf(path))) {
    const node = tree.find(step);
    if (node === undefined) {
      tree.put(step, { isDirectory: true, value: '', ...indexes, expiresNs: NO_EXPIRY });
    } else if (!node.isDirectory) {
      throw new TreeError(104, step);
    }
  }
  const node = { isDirectory, value: isDirectory ? '' : value, ...indexes, expiresNs };
  tree.put(path, node);
  return { action, node: shown(path, node, nowNs), prevNode: undefined, isRefresh: false };
}

/** Updates a node's value and expiration time, keeping its `createdIndex`. */
function updateNode(
  action: WriteAction,
  request: { path: string; value: string; expiresNs: ExpiryNs; isRefresh: boolean },
  existing: V2Node,
  { tree, index, nowNs }: WriteContext,
): TreeEvent {
  const { path, value, expiresNs, isRefresh } = request;
  const node = { ...existing, value, expiresNs, modifiedIndex: index };
  // A directory keeps its stored `modifiedIndex`, though the event has the new one.
  tree.put(path, existing.isDirectory ? { ...node, modifiedIndex: existing.modifiedIndex } : node);
  const prevNode = shown(path, existing, nowNs);
  return { action, node: shown(path, node, nowNs), prevNode, isRefresh };
}

function deleteNode(
  path: string,
  existing: V2Node,
  action: WriteAction,
  context: WriteContext,
): TreeEvent {
  const { tree, index, nowNs } = context;
  for (const below of tree.below(path)) tree.remove(below);
  tree.remove(path);
  const { isDirectory, createdIndex } = existing;
  const node = {
    path,
    isDirectory,
    createdIndex,
    modifiedIndex: index,
    expiresNs: NO_EXPIRY,
    ttlS: 0,
  };
  return { action, node, prevNode: shown(path, existing, nowNs), isRefresh: false };
}

/** Returns the node if it exists. Throws TreeError 104 if an ancestor is a file. */
function findNode(path: string, tree: V2Tree): V2Node | undefined {
  try {
    return tree.get(path);
  } catch (error) {
    if (error instanceof TreeError && error.number === 100) return undefined;
    throw error;
  }
}

function checkWritable(path: string, { isReadOnly }: WriteContext): void {
  if (isReadOnly(path)) throw new TreeError(107, ROOT);
}

function isConditional({ prevValue, prevIndex }: Conditions): boolean {
  return prevValue !== '' || prevIndex !== 0;
}

function checkConditions({ prevValue, prevIndex }: Conditions, node: V2Node): void {
  const mismatches: string[] = [];
  if (prevValue !== '' && prevValue !== node.value)
    mismatches.push(`[${prevValue} != ${node.value}]`);
  if (prevIndex !== 0 && prevIndex !== node.modifiedIndex) {
    mismatches.push(`[${prevIndex} != ${node.modifiedIndex}]`);
  }
  if (mismatches.length > 0) throw new TreeError(101, mismatches.join(' '));
}
