/**
 * `POST /leases` and `/leases/internal`: followers ask the leader about leases, for their clients.
 */
import type { ServerResponse } from 'node:http';
import { type Chunks, lengthOf } from '../../../base/chunks.ts';
import { CodedError } from '../../../base/coded-error.ts';
import { reasonOf } from '../../../base/error-text.ts';
import {
  LeaseInternalRequest,
  LeaseKeepAliveRequest,
  LeaseKeepAliveResponse,
  type MessageCodec,
  ResponseHeader,
} from '../../../pb/index.ts';
import { encodeInternalResponse, encodeTimeToLive } from '../../api/lease-keys.ts';
import { ServerError } from '../../cluster/server-error.ts';
import { sendText } from '../../http/answers.ts';
import { PeerError } from '../peer-error.ts';
import { PIPELINING_HEADER } from '../rpc/renewal-pipelines.ts';
import { decodeAs } from '../wire/message-bytes.ts';
import type { PeerCall } from './peer-call.ts';
import { wholeBody } from './request-body.ts';

/** Longest request body, which only has to hold a lease id; a longer one is answered with 413. */
export const LEASE_REQUEST_BYTES_MAX: number = 64 * 1024;

const NOT_FOUND = 'lease not found\n';
const NOT_PRIMARY = 'not a primary lessor\n';

export async function answerLeaseKeepAlive(call: PeerCall): Promise<void> {
  const { response, services } = call;
  response.setHeader(PIPELINING_HEADER, '1');
  const asked = await readRequest(call, LeaseKeepAliveRequest);
  if (asked === undefined || !(await isApplied(call))) return;
  try {
    const TTL = await services.leases.renew(asked.ID);
    answer(response, [LeaseKeepAliveResponse.encode({ header: undefined, ID: asked.ID, TTL })]);
  } catch (error) {
    if (codeOf(error) === 'LEASE_NOT_FOUND') sendText(response, 404, NOT_FOUND);
    else if (codeOf(error) === 'LEASE_NOT_PRIMARY') sendText(response, 400, NOT_PRIMARY);
    else sendText(response, 400, `${reasonOf(error)}\n`);
  }
}

export async function answerLeaseTimeToLive(call: PeerCall): Promise<void> {
  const { response, services } = call;
  const asked = await readRequest(call, LeaseInternalRequest);
  if (asked === undefined) return;
  const { leaseTimeToLiveRequest } = asked;
  if (leaseTimeToLiveRequest === undefined) {
    sendText(response, 400, 'error unmarshalling request\n');
    return;
  }
  if (!(await isApplied(call))) return;
  const { ID, keys: withKeys } = leaseTimeToLiveRequest;
  try {
    const lease = services.leases.timeToLive(ID, { withKeys });
    if (lease === undefined) {
      sendText(response, 404, NOT_FOUND);
      return;
    }
    const head = { header: ResponseHeader.create(), ID };
    answer(response, encodeInternalResponse(await encodeTimeToLive(head, lease, services.leases)));
  } catch (error) {
    if (codeOf(error) !== 'LEASE_NOT_PRIMARY') throw error;
    sendText(response, 500, NOT_PRIMARY);
  }
}

/** Reads and decodes the body; undefined when it was no good, and the request has been answered. */
async function readRequest<T>(call: PeerCall, codec: MessageCodec<T>): Promise<T | undefined> {
  const { request, response } = call;
  if (request.method !== 'POST') {
    sendText(response, 405, 'Method Not Allowed\n');
    return undefined;
  }
  const body = await wholeBody(call, LEASE_REQUEST_BYTES_MAX);
  if (body === undefined) return undefined;
  try {
    return decodeAs(codec, body);
  } catch (error) {
    if (!(error instanceof PeerError)) throw error;
    sendText(response, 400, 'error unmarshalling request\n');
    return undefined;
  }
}

/**
 * Waits until all committed entries are applied. If that fails or takes too long, responds with 408
 * and returns false; the follower then retries.
 */
async function isApplied({ response, services }: PeerCall): Promise<boolean> {
  try {
    await services.leases.whenApplied();
    return true;
  } catch (error) {
    if (!(error instanceof ServerError)) throw error;
    sendText(response, 408, 'waiting for node to catch up its applied index has timed out\n');
    return false;
  }
}

function answer(response: ServerResponse, body: Chunks): void {
  response.setHeader('Content-Type', 'application/protobuf');
  response.setHeader('Content-Length', lengthOf(body));
  for (const chunk of body) response.write(chunk);
  response.end();
}

function codeOf(error: unknown): string {
  return error instanceof CodedError ? String(error.code) : '';
}
