/**
 * Answers that the client port, the peer port and proxies have in common, as Go's server writes
 * them.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { ETCD_VERSION } from '../cluster/release.ts';

/** Sends a text with the headers of Go's `http.Error`; `body` includes its line end. */
export function sendText(response: ServerResponse, status: number, body: string): void {
  response.statusCode = status;
  response.setHeader('Content-Type', 'text/plain; charset=utf-8');
  response.setHeader('X-Content-Type-Options', 'nosniff');
  response.setHeader('Content-Length', Buffer.byteLength(body));
  response.end(body);
}

/** Sends `json`, a text that is JSON already. */
export function sendJson(response: ServerResponse, status: number, json: string): void {
  response.statusCode = status;
  response.setHeader('Content-Type', 'application/json');
  response.setHeader('Content-Length', Buffer.byteLength(json));
  response.end(json);
}

/** Whether the request has the one method that is allowed here; any other is answered with 405. */
export function allowMethod(
  request: IncomingMessage,
  response: ServerResponse,
  method: 'GET' | 'POST',
): boolean {
  if (request.method === method) return true;
  response.setHeader('Allow', method);
  sendText(response, 405, 'Method Not Allowed\n');
  return false;
}

/** The versions that `/version` shows. */
export interface VersionView {
  /** Replaces the release of this server. */
  readonly serverVersion?: string;
  /** The version of the cluster, for example `3.7.0`; undefined until it is decided. */
  readonly clusterVersion: string | undefined;
  /** The version of the data on disk; undefined when it does not name one. */
  readonly storageVersion: string | undefined;
}

/** Answers `GET /version`, which the client port and the peer port both serve. */
export function answerVersion(response: ServerResponse, view: VersionView): void {
  const versions = {
    etcdserver: view.serverVersion ?? ETCD_VERSION,
    etcdcluster: view.clusterVersion ?? 'not_decided',
    storage: view.storageVersion ?? 'unknown',
  };
  sendJson(response, 200, JSON.stringify(versions));
}
