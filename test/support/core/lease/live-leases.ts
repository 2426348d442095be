/** Lease requests to a running member. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  call,
  decodeResponse,
  encodeRequest,
  type GrpcClient,
  openStream,
} from '../../clients/grpc-client.ts';

const KEEP_ALIVE = '/etcdserverpb.Lease/LeaseKeepAlive';

export async function grant(client: GrpcClient, count: number, TTL: number): Promise<number[]> {
  const ids = Array.from({ length: count }, (_, at) => at + 1);
  await Promise.all(ids.map((ID) => call(client, '/etcdserverpb.Lease/LeaseGrant', { ID, TTL })));
  return ids;
}

/** Renews all leases on one stream, and resolves to their TTLs. */
export async function renew(client: GrpcClient, ids: readonly number[]): Promise<number[]> {
  const stream = openStream(client, KEEP_ALIVE);
  const ttls: number[] = [];
  stream.on('data', (bytes: Buffer) => ttls.push(Number(decodeResponse(KEEP_ALIVE, bytes)['TTL'])));
  for (const ID of ids) stream.write(encodeRequest(KEEP_ALIVE, { ID }));
  stream.end();
  await once(stream, 'end');
  return ttls;
}

/** Renews the leases five times a second until `signal` aborts. Rejects if a renewal fails. */
export async function keepAlive(
  client: GrpcClient,
  ids: readonly number[],
  signal: AbortSignal,
): Promise<void> {
  while (!signal.aborted) {
    const ttls = await renew(client, ids);
    assert.deepEqual(ttls.map(Math.sign), Array(ids.length).fill(1), 'every lease is renewed');
    await sleep(200);
  }
}
