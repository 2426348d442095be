/** `POST /etcd-ts/<name>`: questions that only members of ours ask and answer. A real etcd says 404. */
import { CodedError } from '../../../base/coded-error.ts';
import { hexId } from '../../cluster/member.ts';
import { allowMethod, sendText } from '../../http/answers.ts';
import { EXTENSION_PREFIX } from '../rpc/extension-rpc-client.ts';
import type { PeerCall } from './peer-call.ts';
import { wholeBody } from './request-body.ts';
import { field } from './request-checks.ts';

const QUESTION_BYTES_MAX = 4096;

export async function serveExtensionRpc(call: PeerCall): Promise<void> {
  const { request, response, transport, path } = call;
  if (!allowMethod(request, response, 'POST')) return;
  if (field(request, 'x-etcd-cluster-id') !== hexId(transport.identity.clusterId)) {
    return sendText(response, 412, 'cluster ID mismatch\n');
  }
  const body = await wholeBody(call, QUESTION_BYTES_MAX);
  if (body === undefined) return;
  try {
    const answer = await call.answerOwn?.(path.slice(EXTENSION_PREFIX.length), body);
    if (answer === undefined) sendText(response, 404, '404 page not found\n');
    else response.setHeader('Content-Type', 'application/octet-stream').end(answer);
  } catch (error) {
    if (!(error instanceof CodedError)) throw error;
    sendText(response, 409, `${error.message}\n`);
  }
}
