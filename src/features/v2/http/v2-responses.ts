/** Response helpers for the v2 endpoints other than `/v2/keys`. */
import type { ServerResponse } from 'node:http';
import { latin1 } from '../../../base/bytes.ts';
import type { CodedError } from '../../../base/coded-error.ts';
import { utf8Bytes } from '../../../base/utf8.ts';
import { V2UnavailableError } from '../unavailable-error.ts';
import { jsonText } from './go-text.ts';

/** Sends already serialized JSON. */
export function sendV2Json(response: ServerResponse, status: number, json: string): void {
  response.statusCode = status;
  response.setHeader('Content-Type', 'application/json');
  response.end(json);
}

export function sendV2Message(response: ServerResponse, status: number, message: string): void {
  sendV2Json(response, status, `{"message":${jsonText(message)}}`);
}

/** Like etcd, it hides why the cluster has failed a request. */
export function sendServerError(response: ServerResponse, error?: CodedError<string>): void {
  const isOverQuota = error?.code === 'SERVER_OVER_QUOTA';
  const isExplained = isOverQuota || error instanceof V2UnavailableError;
  sendV2Message(
    response,
    isOverQuota ? 403 : 500,
    isExplained ? latin1(utf8Bytes(error.message)) : 'Internal Server Error',
  );
}

/** Sends a response without a body. */
export function sendEmpty(response: ServerResponse, status: number): void {
  response.statusCode = status;
  response.end();
}
