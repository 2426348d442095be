/** Serves `POST /etcd-ts/<name>`: the peer requests that only etcd-ts has. */

import { CodedError } from '../../../base/coded-error.ts';
import { isCorruption } from '../../../base/ports/backend.ts';
import { hexId } from '../../../member/cluster/member.ts';
import { allowMethod, sendText } from '../../http/responses.ts';
import { EXTENSION_PREFIX } from '../rpc/extension-rpc-client.ts';
import type { PeerCall } from './peer-call.ts';
import { readWholeBody } from './request-body.ts';
import { headerValue } from './request-checks.ts';

const REQUEST_BYTES_MAX = 4096;

/**
 * Responds with 412 to another cluster's ID, and with 409 and the error's message if the handler
 * rejects the request. A request that this member does not serve gets the 404 that etcd would send,
 * so callers treat both alike.
 */
export async function serveExtensionRpc(call: PeerCall): Promise<void> {
  const { request, response, transport, path } = call;
  if (!allowMethod(request, response, 'POST')) return;
  if (headerValue(request, 'x-etcd-cluster-id') !== hexId(transport.identity.clusterId)) {
    return sendText(response, 412, 'cluster ID mismatch\n');
  }
  const body = await readWholeBody(call, REQUEST_BYTES_MAX);
  if (body === undefined) return;
  const name = path.slice(EXTENSION_PREFIX.length);
  try {
    const text = await call.services.respond(name, Buffer.from(body).toString());
    if (text !== undefined) return sendText(response, 200, text);
    const result = await call.handleExtensionRpc?.(name, body);
    if (result === undefined) sendText(response, 404, '404 page not found\n');
    else response.setHeader('Content-Type', 'application/octet-stream').end(result);
  } catch (error) {
    // Corruption is not a rejection: rethrow it, so that the member handles it.
    if (!(error instanceof CodedError) || isCorruption(error)) throw error;
    sendText(response, 409, `${error.message}\n`);
  }
}
