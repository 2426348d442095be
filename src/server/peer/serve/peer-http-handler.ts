/** Finds the handler of each request on the peer port, by its path. */
import type { IncomingMessage, RequestListener } from 'node:http';
import { InvariantError } from '../../../base/assert.ts';
import { reasonOf } from '../../../base/error-text.ts';
import { allowMethod, answerVersion, sendText } from '../../http/answers.ts';
import { requestUrl } from '../../http/routes.ts';
import { EXTENSION_PREFIX } from '../rpc/extension-rpc-client.ts';
import { SNAPSHOT_PATH } from '../wire/snapshot-paths.ts';
import { serveExtensionRpc } from './extension-rpc.ts';
import { answerHashKv } from './hash-kv.ts';
import { answerLeaseKeepAlive, answerLeaseTimeToLive } from './leases.ts';
import { answerDowngradeEnabled, answerMembers, answerPromote, PROMOTE_PREFIX } from './members.ts';
import type { PeerCall, PeerHandlerPorts } from './peer-call.ts';
import { answerMessage, answerStream, STREAM_PREFIX } from './raft-messages.ts';
import { answerSnapshot } from './raft-snapshot.ts';

type PeerCallHandler = (call: PeerCall) => Promise<void> | void;

const HANDLERS: ReadonlyMap<string, PeerCallHandler> = new Map<string, PeerCallHandler>([
  ['/raft', answerMessage],
  [SNAPSHOT_PATH.bbolt, (call) => answerSnapshot(call, 'bbolt')],
  [SNAPSHOT_PATH.rows, (call) => answerSnapshot(call, 'rows')],
  ['/raft/probing', answerProbe],
  ['/members', answerMembers],
  ['/members/hashkv', answerHashKv],
  ['/leases', answerLeaseKeepAlive],
  ['/leases/internal', answerLeaseTimeToLive],
  ['/downgrade/enabled', answerDowngradeEnabled],
  [
    '/version',
    ({ request, response, services }) => {
      if (allowMethod(request, response, 'GET')) answerVersion(response, services.version);
    },
  ],
]);

/** Answers one request; a listener for the `request` event of `node:http`. */
export function peerHttpHandler(ports: PeerHandlerPorts): RequestListener {
  return (request, response) => {
    const url = requestUrl(request);
    if (url === undefined) {
      sendText(response, 400, '400 Bad Request');
      return;
    }
    void answer({ ...ports, request, response, path: url.pathname });
  };
}

async function answer(call: PeerCall): Promise<void> {
  const { request, response, path, transport, onHandlerError } = call;
  try {
    await handlerOf(path)(call);
  } catch (error) {
    response.destroy();
    if (isBrokenOff(request, error)) {
      const fields = { path, error: reasonOf(error) };
      transport.quietLog.warn('failed to read a peer request', fields);
    } else {
      onHandlerError(error, path);
    }
  }
}

/** Whether an answer failed because the peer broke its request off, which is no bug of ours. */
function isBrokenOff(request: IncomingMessage, error: unknown): boolean {
  return !request.complete && !(error instanceof InvariantError);
}

function handlerOf(path: string): PeerCallHandler {
  const handler = HANDLERS.get(path);
  if (handler !== undefined) return handler;
  if (path.startsWith(STREAM_PREFIX)) return answerStream;
  if (path.startsWith(PROMOTE_PREFIX)) return answerPromote;
  if (path.startsWith(EXTENSION_PREFIX)) return serveExtensionRpc;
  return ({ response }) => sendText(response, 404, '404 page not found\n');
}

/** `GET /raft/probing`: says that this member is there, and its time. */
function answerProbe({ response, clock }: PeerCall): void {
  const now = new Date(clock.wallMs()).toISOString();
  const body = `{"OK":true,"Now":"${now}"}\n`;
  response.setHeader('Content-Type', 'text/plain; charset=utf-8');
  response.setHeader('Content-Length', Buffer.byteLength(body));
  response.end(body);
}
