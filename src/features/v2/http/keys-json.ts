/** Serializes events and nodes for `/v2/keys` responses. */
import { NO_EXPIRY, type NodeView, type TreeEvent } from '../../../v2/index.ts';
import { jsonText, timeText } from './go-text.ts';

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
export function readJson(node: NodeView): string {
  return `{"action":"get","node":${nodeJson(node)}}\n`;
}

function nodeJson(node: NodeView): string {
  const { path, value, isDirectory, expiresNs, ttlS, nodes = [] } = node;
  const key = keyOf(path);
  const fields: string[] = [];
  if (key !== '') fields.push(`"key":${jsonText(key)}`);
  if (value !== undefined) fields.push(`"value":${jsonText(value)}`);
  if (isDirectory) fields.push('"dir":true');
  if (expiresNs !== NO_EXPIRY) fields.push(`"expiration":"${timeText(expiresNs)}"`);
  if (ttlS !== 0) fields.push(`"ttl":${ttlS}`);
  if (nodes.length > 0) fields.push(`"nodes":[${nodes.map(nodeJson).join(',')}]`);
  if (node.modifiedIndex !== 0) fields.push(`"modifiedIndex":${node.modifiedIndex}`);
  if (node.createdIndex !== 0) fields.push(`"createdIndex":${node.createdIndex}`);
  return `{${fields.join(',')}}`;
}
