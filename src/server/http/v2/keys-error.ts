/** Errors of `/v2/keys`: their numbers, texts and HTTP codes. */
import type { ServerResponse } from 'node:http';
import { TREE_ERROR_TEXTS, type TreeError } from '../../../v2/index.ts';
import { jsonText } from './go-text.ts';
import { keyOf } from './keys-json.ts';

const TEXTS = {
  ...TREE_ERROR_TEXTS,
  110: 'The request requires user authentication',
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
  300: 500,
};
const STATUS_OF_OTHERS = 400;

export interface KeysError {
  readonly number: KeysErrorNumber;
  readonly cause: string;
}

export function keysError(number: KeysErrorNumber, cause: string): KeysError {
  return { number, cause };
}

/** A refusal of the tree as clients get it, with paths as they know them. */
export function refusal(error: TreeError): KeysError {
  return { number: error.number, cause: keyOf(error.reason) };
}

/** Answers with an error; `index` is that of the tree, or 0 if it was not asked. */
export function answerError(response: ServerResponse, error: KeysError, index = 0): void {
  const { number, cause } = error;
  const because = cause === '' ? '' : `,"cause":${jsonText(cause)}`;
  const message = `"message":${jsonText(TEXTS[number])}`;
  const json = `{"errorCode":${number},${message}${because},"index":${index}}\n`;
  response.statusCode = STATUSES[number] ?? STATUS_OF_OTHERS;
  response.setHeader('Content-Type', 'application/json');
  response.setHeader('X-Etcd-Index', String(index));
  response.end(json);
}
