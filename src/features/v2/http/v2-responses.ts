/** Response helpers for the v2 endpoints other than `/v2/keys`. */
import type { ServerResponse } from 'node:http';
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

/** Sends a response without a body. */
export function sendEmpty(response: ServerResponse, status: number): void {
  response.statusCode = status;
  response.end();
}
