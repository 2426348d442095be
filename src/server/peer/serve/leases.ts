/**
 * `POST /leases` and `/leases/internal`: the lease requests that followers forward to the leader.
 */
import type { ServerResponse } from 'node:http';
import { type Chunks, lengthOf } from '../../../base/chunks.ts';
import { CodedError } from '../../../base/coded-error.ts';
import { reasonOf } from '../../../base/error-text.ts';
import { encodeInternalResponse, encodeTimeToLive } from '../../../member/api/lease-keys.ts';
import { ServerError } from '../../../member/cluster/server-error.ts';
import {
  LeaseInternalRequest,
  LeaseKeepAliveRequest,
  LeaseKeepAliveResponse,
  type MessageCodec,
  ResponseHeader,
} from '../../../pb/index.ts';
import { sendText } from '../../http/responses.ts';
import { PeerError } from '../peer-error.ts';
import { PIPELINING_HEADER } from '../rpc/lease-pipelines.ts';
import { decodeAs } from '../wire/message-bytes.ts';
import { parseTermProof } from '../wire/term-proof.ts';
import type { PeerCall } from './peer-call.ts';
import { readWholeBody } from './request-body.ts';

/** Maximum size of the request body, which holds one lease ID. A larger body gets 413. */
export const LEASE_REQUEST_BYTES_MAX: number = 64 * 1024;

const NOT_FOUND = 'lease not found\n';
const NOT_PRIMARY = 'not a primary lessor\n';
const NOT_APPLIED = 'waiting for node to catch up its applied index has timed out\n';

export async function serveLeaseKeepAlive(call: PeerCall): Promise<void> {
  const { request, response, services } = call;
  response.setHeader(PIPELINING_HEADER, '1');
  const leaseRequest = await readRequest(call, LeaseKeepAliveRequest);
  if (leaseRequest === undefined) return;
  try {
    const TTL = await services.leases.renew(leaseRequest.ID, parseTermProof(request.headers));
    sendProtobuf(response, [
      LeaseKeepAliveResponse.encode({ header: undefined, ID: leaseRequest.ID, TTL }),
    ]);
  } catch (error) {
    if (codeOf(error) === 'LEASE_NOT_FOUND') sendText(response, 404, NOT_FOUND);
    else if (codeOf(error) === 'LEASE_NOT_PRIMARY') sendText(response, 400, NOT_PRIMARY);
    else if (error instanceof ServerError) sendText(response, 408, NOT_APPLIED);
    else sendText(response, 400, `${reasonOf(error, call.logger, 'request')}\n`);
  }
}

export async function serveLeaseTimeToLive(call: PeerCall): Promise<void> {
  const { request, response, services } = call;
  response.setHeader(PIPELINING_HEADER, '1');
  const leaseRequest = await readRequest(call, LeaseInternalRequest);
  if (leaseRequest === undefined) return;
  const { leaseTimeToLiveRequest } = leaseRequest;
  if (leaseTimeToLiveRequest === undefined) {
    sendText(response, 400, 'error unmarshalling request\n');
    return;
  }
  const { ID, keys: withKeys } = leaseTimeToLiveRequest;
  try {
    const lease = await services.leases.timeToLive(
      ID,
      { withKeys },
      parseTermProof(request.headers),
    );
    if (lease === undefined) {
      sendText(response, 404, NOT_FOUND);
      return;
    }
    const head = { header: ResponseHeader.create(), ID };
    sendProtobuf(
      response,
      encodeInternalResponse(await encodeTimeToLive(head, lease, services.leases)),
    );
  } catch (error) {
    if (codeOf(error) === 'LEASE_NOT_PRIMARY') sendText(response, 500, NOT_PRIMARY);
    else if (error instanceof ServerError) sendText(response, 408, NOT_APPLIED);
    else throw error;
  }
}

/** Reads and decodes the body. If the request is invalid, sends an error and returns undefined. */
async function readRequest<T>(call: PeerCall, codec: MessageCodec<T>): Promise<T | undefined> {
  const { request, response } = call;
  if (request.method !== 'POST') {
    sendText(response, 405, 'Method Not Allowed\n');
    return undefined;
  }
  const body = await readWholeBody(call, LEASE_REQUEST_BYTES_MAX);
  if (body === undefined) return undefined;
  try {
    return decodeAs(codec, body);
  } catch (error) {
    if (!(error instanceof PeerError)) throw error;
    sendText(response, 400, 'error unmarshalling request\n');
    return undefined;
  }
}

function sendProtobuf(response: ServerResponse, body: Chunks): void {
  response.setHeader('Content-Type', 'application/protobuf');
  response.setHeader('Content-Length', lengthOf(body));
  for (const chunk of body) response.write(chunk);
  response.end();
}

function codeOf(error: unknown): string {
  return error instanceof CodedError ? String(error.code) : '';
}
