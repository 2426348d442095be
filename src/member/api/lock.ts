/** The Lock service. The key at the head of a name's `LockQueue` holds the lock. */
import { EMPTY_BYTES } from '../../base/bytes.ts';
import { RpcError } from '../../grpc/index.ts';
import { LockRequest, LockResponse, UnlockRequest, UnlockResponse } from '../../pb/index.ts';
import type { ServiceEntry } from './decoded-request.ts';
import { type LocalClient, type LocalServicePorts, localUnary } from './local-client.ts';
import { LockQueue, withSession } from './lock-queue.ts';

export function lockService(ports: LocalServicePorts): ServiceEntry[] {
  return [
    localUnary('/v3lockpb.Lock/Lock', LockRequest, ports, async (client, { name, lease }) =>
      LockResponse.encode(await withSession(client, lease, (id) => lock(client, name, id))),
    ),
    localUnary('/v3lockpb.Lock/Unlock', UnlockRequest, ports, async (client, { key }) => {
      const { header } = await client.deleteKey(key);
      return UnlockResponse.encode({ header });
    }),
  ];
}

/** Waits for the lock without a timeout. If the call is cancelled first, its key is deleted. */
async function lock(client: LocalClient, name: Uint8Array, lease: bigint): Promise<LockResponse> {
  const queue = new LockQueue(client, name);
  const { header, key, createRevision, first } = await queue.enter(lease, EMPTY_BYTES);
  if (first === undefined || first.createRevision === createRevision) return { header, key };
  try {
    await queue.waitUntilFirst(createRevision);
    const own = await client.range({ key });
    client.throwIfCancelled();
    if (own.kvs.length > 0) return { header: own.header, key };
  } catch (error) {
    await client.deleteKey(key);
    throw error;
  }
  throw new RpcError('Unknown', 'mutex: session is expired');
}
