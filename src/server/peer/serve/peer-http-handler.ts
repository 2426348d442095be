/** Routes the requests on the peer port by path. */
import type { IncomingMessage, RequestListener } from 'node:http';
import { isBug, messageOf } from '../../../base/error-text.ts';
import { allowMethod, sendText, serveVersion } from '../../http/responses.ts';
import { requestUrl } from '../../http/routes.ts';
import { EXTENSION_PREFIX } from '../rpc/extension-rpc-client.ts';
import { BOUND_PROPOSAL_PATH } from '../wire/bound-proposals.ts';
import { SNAPSHOT_PATH } from '../wire/snapshot-paths.ts';
import { serveExtensionRpc } from './extension-rpc.ts';
import { serveHashKv } from './hash-kv.ts';
import { serveLeaseKeepAlive, serveLeaseTimeToLive } from './leases.ts';
import { PROMOTE_PREFIX, serveDowngradeEnabled, serveMembers, servePromote } from './members.ts';
import type { PeerCall, PeerHandlerPorts } from './peer-call.ts';
import { STREAM_PREFIX, serveMessage, serveStream } from './raft-messages.ts';
import { serveSnapshot } from './raft-snapshot.ts';
import { probeResponse, respondOnStream } from './stream-rpc.ts';

type PeerCallHandler = (call: PeerCall) => Promise<void> | void;

const HANDLERS: ReadonlyMap<string, PeerCallHandler> = new Map<string, PeerCallHandler>([
  ['/raft', serveMessage],
  [BOUND_PROPOSAL_PATH, serveMessage],
  [SNAPSHOT_PATH.bbolt, (call) => serveSnapshot(call, 'bbolt')],
  [SNAPSHOT_PATH.rows, (call) => serveSnapshot(call, 'rows')],
  ['/raft/probing', serveProbe],
  ['/members', serveMembers],
  ['/members/hashkv', serveHashKv],
  ['/leases', serveLeaseKeepAlive],
  ['/leases/internal', serveLeaseTimeToLive],
  ['/downgrade/enabled', serveDowngradeEnabled],
  [
    '/version',
    ({ request, response, services }) => {
      if (allowMethod(request, response, 'GET')) serveVersion(response, services.version);
    },
  ],
]);

const PREFIX_HANDLERS: ReadonlyMap<string, PeerCallHandler> = new Map([
  [STREAM_PREFIX, serveStream],
  [PROMOTE_PREFIX, servePromote],
  [EXTENSION_PREFIX, serveExtensionRpc],
]);

/** Every route of the peer port. One that ends with a slash is a prefix. */
export const PEER_PATHS: readonly string[] = [...HANDLERS.keys(), ...PREFIX_HANDLERS.keys()];

/** Returns the listener for the `request` event of the peer port's HTTP server. From now on, requests on streams are served too. */
export function peerHttpHandler(ports: PeerHandlerPorts): RequestListener {
  ports.transport.respond = (rpc, text) => respondOnStream(ports, rpc, text);
  return (request, response) => {
    const url = requestUrl(request);
    if (url === undefined) {
      sendText(response, 400, '400 Bad Request');
      return;
    }
    void dispatch({ ...ports, request, response, path: url.pathname });
  };
}

async function dispatch(call: PeerCall): Promise<void> {
  const { request, response, path, transport, onHandlerError } = call;
  try {
    await handlerOf(path)(call);
  } catch (error) {
    response.destroy();
    if (isAbortedByPeer(request, error)) {
      const fields = { path, error: messageOf(error) };
      transport.boundedLog.warn('failed to read a peer request', fields);
    } else {
      onHandlerError(error, path);
    }
  }
}

/** Whether a handler failed because the peer aborted its request, rather than because of a bug. */
function isAbortedByPeer(request: IncomingMessage, error: unknown): boolean {
  return !request.complete && !isBug(error);
}

function handlerOf(path: string): PeerCallHandler {
  const handler = HANDLERS.get(path);
  if (handler !== undefined) return handler;
  for (const [prefix, serve] of PREFIX_HANDLERS) if (path.startsWith(prefix)) return serve;
  return ({ response }) => sendText(response, 404, '404 page not found\n');
}

/** `GET /raft/probing`: reports that this member is alive, and its wall clock time. */
function serveProbe({ response, clock }: PeerCall): void {
  const body = probeResponse(clock);
  response.setHeader('Content-Type', 'text/plain; charset=utf-8');
  response.setHeader('Content-Length', Buffer.byteLength(body));
  response.end(body);
}
