/** Answers that the paths of the v2 API, beside `/v2/keys`, have in common. */
import type { ServerResponse } from 'node:http';
import { jsonText } from './go-text.ts';

/** Sends JSON text as it is. */
export function answerJson(response: ServerResponse, status: number, json: string): void {
  response.statusCode = status;
  response.setHeader('Content-Type', 'application/json');
  response.end(json);
}

export function answerMessage(response: ServerResponse, status: number, message: string): void {
  answerJson(response, status, `{"message":${jsonText(message)}}`);
}

/** Answers that there is nothing to say. */
export function answerEmpty(response: ServerResponse, status: number): void {
  response.statusCode = status;
  response.end();
}
