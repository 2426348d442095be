/**
 * Carries requests out on the tree. The order of the checks is etcd's, since the first one that
 * fails is what clients are told.
 */
import { TreeError } from './errors.ts';
import type { TreeEvent, WriteAction } from './event.ts';
import { type ExpiryNs, STAYS, shown, type V2Node } from './node.ts';
import { childOf, parentOf, ROOT, stepsTo } from './paths.ts';
import type {
  AddRequest,
  Conditions,
  DeleteRequest,
  SetRequest,
  WriteRequest,
} from './requests.ts';
import type { V2Tree } from './tree.ts';

/** Digits of the name that an added node gets, so that names sort by age. */
const NAME_DIGITS = 20;

/** Where and when a write happens. */
export interface Moment {
  readonly tree: V2Tree;
  /** The index that the event gets. */
  readonly index: number;
  readonly nowNs: bigint;
  /** Paths that nobody may change. */
  readonly isReadOnly: (path: string) => boolean;
}

/** The action of a request, by its conditions. */
export function actionOf(request: WriteRequest): Exclude<WriteAction, 'expire'> {
  if (request.kind === 'add') return 'create';
  if (request.kind === 'delete') return isConditional(request) ? 'compareAndDelete' : 'delete';
  if (request.prevExist === false) return 'create';
  if (isConditional(request)) return 'compareAndSwap';
  return request.prevExist === true ? 'update' : 'set';
}

/** Carries out one request. Throws TreeError, and changes nothing then. */
export function write(request: WriteRequest, moment: Moment): TreeEvent {
  if (request.kind === 'add') return add(request, moment);
  if (request.kind === 'delete') {
    return isConditional(request) ? compareAndDelete(request, moment) : remove(request, moment);
  }
  return SETTERS[actionOf(request) as keyof typeof SETTERS](request, moment);
}

/** Takes away a node whose time is over, with all that it holds. */
export function expire(path: string, moment: Moment): TreeEvent {
  return removed(path, moment.tree.get(path), 'expire', moment);
}

const SETTERS = { create, compareAndSwap, update, set } as const;

function set(request: SetRequest, moment: Moment): TreeEvent {
  const { path, isRefresh } = request;
  const { tree, nowNs } = moment;
  const former = found(path, tree);
  if (isRefresh && former === undefined) tree.get(path);
  checkWritable(path, moment);
  if (former?.isDirectory === true) throw new TreeError(102, path);
  const value = isRefresh ? (former?.value ?? '') : request.value;
  const event = made('set', { ...request, value }, moment);
  const prevNode = former === undefined ? undefined : shown(path, former, nowNs);
  return { ...event, prevNode, isRefresh };
}

function create(request: SetRequest, moment: Moment): TreeEvent {
  checkWritable(request.path, moment);
  if (found(request.path, moment.tree) !== undefined) throw new TreeError(105, request.path);
  return made('create', request, moment);
}

function add(request: AddRequest, moment: Moment): TreeEvent {
  const name = String(moment.index).padStart(NAME_DIGITS, '0');
  return made('create', { ...request, path: childOf(request.path, name) }, moment);
}

function update(request: SetRequest, moment: Moment): TreeEvent {
  const { path, isRefresh } = request;
  checkWritable(path, moment);
  const former = moment.tree.get(path);
  if (former.isDirectory && request.value !== '') throw new TreeError(102, path);
  const value = isRefresh ? former.value : request.value;
  return changed('update', { ...request, value }, former, moment);
}

function compareAndSwap(request: SetRequest, moment: Moment): TreeEvent {
  const { path, isRefresh } = request;
  checkWritable(path, moment);
  const former = moment.tree.get(path);
  if (former.isDirectory) throw new TreeError(102, path);
  checkConditions(request, former);
  const value = isRefresh ? former.value : request.value;
  return changed('compareAndSwap', { ...request, value }, former, moment);
}

function remove({ path, isDirectory, isRecursive }: DeleteRequest, moment: Moment): TreeEvent {
  checkWritable(path, moment);
  const { tree } = moment;
  const former = tree.get(path);
  if (former.isDirectory && !isRecursive) {
    if (!isDirectory) throw new TreeError(102, path);
    if (tree.namesIn(path).size > 0) throw new TreeError(108, path);
  }
  return removed(path, former, 'delete', moment);
}

function compareAndDelete(request: DeleteRequest, moment: Moment): TreeEvent {
  const { path } = request;
  const former = moment.tree.get(path);
  if (former.isDirectory) throw new TreeError(102, path);
  checkConditions(request, former);
  return removed(path, former, 'compareAndDelete', moment);
}

/** Puts a new node in its place, and the directories on the way that are missing. */
function made(
  action: WriteAction,
  { path, value, isDirectory, expiresNs }: Omit<AddRequest, 'kind'>,
  { tree, index, nowNs }: Moment,
): TreeEvent {
  const born = { createdIndex: index, modifiedIndex: index };
  for (const step of stepsTo(parentOf(path))) {
    const node = tree.find(step);
    if (node === undefined) {
      tree.put(step, { isDirectory: true, value: '', ...born, expiresNs: STAYS });
    } else if (!node.isDirectory) {
      throw new TreeError(104, step);
    }
  }
  const node = { isDirectory, value: isDirectory ? '' : value, ...born, expiresNs };
  tree.put(path, node);
  return { action, node: shown(path, node, nowNs), prevNode: undefined, isRefresh: false };
}

/** Gives the node that is there another value and time; it keeps the index of its making. */
function changed(
  action: WriteAction,
  request: { path: string; value: string; expiresNs: ExpiryNs; isRefresh: boolean },
  former: V2Node,
  { tree, index, nowNs }: Moment,
): TreeEvent {
  const { path, value, expiresNs, isRefresh } = request;
  const node = { ...former, value, expiresNs, modifiedIndex: index };
  // A directory keeps its index, though the event has the new one.
  tree.put(path, former.isDirectory ? { ...node, modifiedIndex: former.modifiedIndex } : node);
  const prevNode = shown(path, former, nowNs);
  return { action, node: shown(path, node, nowNs), prevNode, isRefresh };
}

function removed(path: string, former: V2Node, action: WriteAction, moment: Moment): TreeEvent {
  const { tree, index, nowNs } = moment;
  for (const below of tree.below(path)) tree.remove(below);
  tree.remove(path);
  const { isDirectory, createdIndex } = former;
  const node = { path, isDirectory, createdIndex, modifiedIndex: index, expiresNs: STAYS, ttlS: 0 };
  return { action, node, prevNode: shown(path, former, nowNs), isRefresh: false };
}

/** The node, if it is there. Throws TreeError 104 when there is a file on the way to it. */
function found(path: string, tree: V2Tree): V2Node | undefined {
  try {
    return tree.get(path);
  } catch (error) {
    if (error instanceof TreeError && error.number === 100) return undefined;
    throw error;
  }
}

function checkWritable(path: string, { isReadOnly }: Moment): void {
  if (isReadOnly(path)) throw new TreeError(107, ROOT);
}

function isConditional({ prevValue, prevIndex }: Conditions): boolean {
  return prevValue !== '' || prevIndex !== 0;
}

function checkConditions({ prevValue, prevIndex }: Conditions, node: V2Node): void {
  const wrong: string[] = [];
  if (prevValue !== '' && prevValue !== node.value) wrong.push(`[${prevValue} != ${node.value}]`);
  if (prevIndex !== 0 && prevIndex !== node.modifiedIndex) {
    wrong.push(`[${prevIndex} != ${node.modifiedIndex}]`);
  }
  if (wrong.length > 0) throw new TreeError(101, wrong.join(' '));
}
