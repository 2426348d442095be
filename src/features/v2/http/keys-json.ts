/** Serializes events and nodes for `/v2/keys` responses. */
import { type Listing, NO_EXPIRY, type NodeView, type TreeEvent } from '../../../v2/index.ts';
import { jsonText, jsonTextParts, SLICE_BYTES, timeText } from './go-text.ts';
import type { BodyParts } from './long-body.ts';

/** The directory of the tree that clients see as their root. */
export const KEYS_DIRECTORY = '/1';

/** Converts an internal path to the client-visible key; empty for the root. */
export function keyOf(path: string): string {
  return path.startsWith(KEYS_DIRECTORY) ? path.slice(KEYS_DIRECTORY.length) : path;
}

export function eventJson({ action, node, prevNode }: TreeEvent): string {
  const prevField = prevNode === undefined ? '' : `,"prevNode":${nodeJson(prevNode)}`;
  return `{"action":"${action}","node":${nodeJson(node)}${prevField}}\n`;
}

/** The response body of a GET. */
export function* readJson(listing: Listing): BodyParts {
  /** The last node and its ancestors, whose objects are not closed yet. */
  const open: NodeView[] = [];
  const closeTo = (depth: number): string => {
    let text = closingJson(open.pop() as NodeView);
    while (open.length > depth) text += `]${closingJson(open.pop() as NodeView)}`;
    return text;
  };
  for (const listed of listing.nodes()) {
    if (listed === undefined) {
      yield undefined;
      continue;
    }
    const { node, depth } = listed;
    let before = '{"action":"get","node":';
    if (depth > 0) before = depth === open.length ? ',"nodes":[' : `${closeTo(depth)},`;
    open.push(node);
    const { value = '' } = node;
    if (value.length <= SLICE_BYTES) yield before + openingJson(node);
    else {
      yield `${before}{"key":${jsonText(keyOf(node.path))},"value":`;
      yield* jsonTextParts(value);
      yield expiryJson(node);
    }
  }
  yield `${closeTo(0)}}\n`;
}

function nodeJson(node: NodeView): string {
  return openingJson(node) + closingJson(node);
}

/** A node's object up to its children. */
function openingJson(node: NodeView): string {
  const { path, value, isDirectory } = node;
  const key = keyOf(path);
  const fields: string[] = [];
  if (key !== '') fields.push(`"key":${jsonText(key)}`);
  if (value !== undefined) fields.push(`"value":${jsonText(value)}`);
  if (isDirectory) fields.push('"dir":true');
  return `{${fields.join(',')}${expiryJson(node)}`;
}

function expiryJson({ expiresNs, ttlS }: NodeView): string {
  const expiration = expiresNs === NO_EXPIRY ? '' : `,"expiration":"${timeText(expiresNs)}"`;
  return ttlS === 0 ? expiration : `${expiration},"ttl":${ttlS}`;
}

function closingJson({ modifiedIndex, createdIndex }: NodeView): string {
  const modified = modifiedIndex === 0 ? '' : `,"modifiedIndex":${modifiedIndex}`;
  return createdIndex === 0 ? `${modified}}` : `${modified},"createdIndex":${createdIndex}}`;
}
