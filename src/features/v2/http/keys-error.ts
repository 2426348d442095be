/** Errors of `/v2/keys`: their numbers, texts and HTTP codes. */
import type { ServerResponse } from 'node:http';
import { TREE_ERROR_TEXTS, type TreeError } from '../../../v2/index.ts';
import { jsonText } from './go-text.ts';
import { keyOf } from './keys-json.ts';

const TEXTS = {
  ...TREE_ERROR_TEXTS,
  110: 'The request requires user authentication',
  // Not one of etcd's. Its client takes any status of 500 for a lost leader, and drops the cause.
  111: 'Quota exceeded',
  201: 'PrevValue is Required in POST form',
  202: 'The given TTL in POST form is not a number',
  203: 'The given index in POST form is not a number',
  209: 'Invalid field',
  210: 'Invalid POST form',
  211: 'Value provided on refresh',
  212: 'A TTL must be provided on refresh',
  300: 'Raft Internal Error',
} as const;

export type KeysErrorNumber = keyof typeof TEXTS;

const STATUSES: Readonly<Partial<Record<KeysErrorNumber, number>>> = {
  100: 404,
  101: 412,
  102: 403,
  105: 412,
  108: 403,
  110: 401,
  111: 403,
  300: 500,
};
const DEFAULT_STATUS = 400;

export interface KeysError {
  readonly number: KeysErrorNumber;
  readonly cause: string;
}

export function keysError(number: KeysErrorNumber, cause: string): KeysError {
  return { number, cause };
}

/** Converts a store error for clients, stripping the internal prefix from its path. */
export function fromTreeError(error: TreeError): KeysError {
  return { number: error.number, cause: keyOf(error.reason) };
}

/** Sends an error. `index` is the v2 store index, or 0 if the request never reached the store. */
export function sendKeysError(response: ServerResponse, error: KeysError, index = 0): void {
  const { number, cause } = error;
  const causeField = cause === '' ? '' : `,"cause":${jsonText(cause)}`;
  const message = `"message":${jsonText(TEXTS[number])}`;
  const json = `{"errorCode":${number},${message}${causeField},"index":${index}}\n`;
  response.statusCode = STATUSES[number] ?? DEFAULT_STATUS;
  response.setHeader('Content-Type', 'application/json');
  response.setHeader('X-Etcd-Index', String(index));
  response.end(json);
}
