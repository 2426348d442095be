/** HTTP responses shared by the client port, peer port and proxies, in Go's `net/http` format. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { ETCD_VERSION } from '../../member/cluster/release.ts';

/** Sends plain text with the headers of Go's `http.Error`. No newline is appended to `body`. */
export function sendText(response: ServerResponse, status: number, body: string): void {
  response.statusCode = status;
  response.setHeader('Content-Type', 'text/plain; charset=utf-8');
  response.setHeader('X-Content-Type-Options', 'nosniff');
  response.setHeader('Content-Length', Buffer.byteLength(body));
  response.end(body);
}

/** Sends already serialized JSON. */
export function sendJson(response: ServerResponse, status: number, json: string): void {
  response.statusCode = status;
  response.setHeader('Content-Type', 'application/json');
  response.setHeader('Content-Length', Buffer.byteLength(json));
  response.end(json);
}

/** Returns true if the request uses `method`. Otherwise responds with 405 and returns false. */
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
  /** Overrides the reported server version. */
  readonly serverVersion?: string;
  /** The version of the cluster, for example `3.7.0`; undefined until it is decided. */
  readonly clusterVersion: string | undefined;
  /** The storage version; undefined if the backend records none. */
  readonly storageVersion: string | undefined;
}

/** Handles `GET /version` on both the client port and the peer port. */
export function serveVersion(response: ServerResponse, view: VersionView): void {
  const versions = {
    etcdserver: view.serverVersion ?? ETCD_VERSION,
    etcdcluster: view.clusterVersion ?? 'not_decided',
    storage: view.storageVersion ?? 'unknown',
  };
  sendJson(response, 200, JSON.stringify(versions));
}
