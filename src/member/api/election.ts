/** The Election service. The key at the head of a name's `LockQueue` holds the leader's value. */
import { equalBytes } from '../../base/bytes.ts';
import { RpcError } from '../../grpc/index.ts';
import {
  CampaignRequest,
  CampaignResponse,
  DeleteRangeRequest,
  KeyValue,
  LeaderKey,
  LeaderRequest,
  LeaderResponse,
  ProclaimRequest,
  ProclaimResponse,
  RequestOp,
  ResignRequest,
  ResignResponse,
  type ResponseHeader,
} from '../../pb/index.ts';
import type { ServiceEntry } from './decoded-request.ts';
import { type LocalClient, type LocalServicePorts, localUnary } from './local-client.ts';
import { createdAt, isLimited, LockQueue, putOp, withSession } from './lock-queue.ts';
import { observeMethod } from './observe.ts';

export function electionService(ports: LocalServicePorts): ServiceEntry[] {
  const path = (method: string): string => `/v3electionpb.Election/${method}`;
  return [
    localUnary(path('Campaign'), CampaignRequest, ports, async (client, request) =>
      CampaignResponse.encode(
        await withSession(client, request.lease, (lease) =>
          campaign(client, { ...request, lease }),
        ),
      ),
    ),
    localUnary(path('Proclaim'), ProclaimRequest, ports, async (client, { leader, value }) => {
      const header = await resumeElection(client, leader, (own) => proclaim(client, own, value));
      return ProclaimResponse.encode({ header });
    }),
    localUnary(path('Resign'), ResignRequest, ports, async (client, { leader }) => {
      const header = await resumeElection(client, leader, (own) => resign(client, own));
      return ResignResponse.encode({ header });
    }),
    localUnary(path('Leader'), LeaderRequest, ports, async (client, { name }) =>
      LeaderResponse.encode(await leaderOf(client, name)),
    ),
    [path('Observe'), observeMethod(ports)],
  ];
}

/** Waits until the candidate is elected. If the call is cancelled or limited first, the candidate resigns. */
async function campaign(
  client: LocalClient,
  { name, lease, value }: CampaignRequest,
): Promise<CampaignResponse> {
  const queue = new LockQueue(client, name);
  const { header, key, createRevision: rev, existing } = await queue.enter(lease, value);
  const leader = LeaderKey.create({ name, key, rev, lease });
  if (existing !== undefined && !equalBytes(existing.value, value)) {
    try {
      await proclaim(client, leader, value);
    } catch (error) {
      await resign(client, leader);
      throw error;
    }
  }
  try {
    await queue.waitUntilFirst(rev);
    client.throwIfCancelled();
  } catch (error) {
    if (client.isCancelled || isLimited(error)) await resign(client, leader);
    throw error;
  }
  return { header, leader };
}

/** Validates the request's required `leader` field, and runs `work`, with a new lease if it has none. */
async function resumeElection<Result>(
  client: LocalClient,
  leader: LeaderKey | undefined,
  work: (leader: LeaderKey) => Promise<Result>,
): Promise<Result> {
  if (leader === undefined) throw new RpcError('Unknown', '"leader" field must be provided');
  return withSession(client, leader.lease, (lease) => work({ ...leader, lease }));
}

/** Changes the value of the leader's key, if the key is still the one created at `rev`. */
async function proclaim(
  client: LocalClient,
  { key, rev, lease }: LeaderKey,
  value: Uint8Array,
): Promise<ResponseHeader | undefined> {
  const { header, succeeded } = await client.txn({
    compare: [createdAt(key, rev)],
    success: [putOp({ key, value, lease })],
  });
  if (!succeeded) throw new RpcError('Unknown', 'election: not leader');
  return header;
}

/** Deletes the leader's key, if it is still the one created at `rev`. */
async function resign(
  client: LocalClient,
  { key, rev }: LeaderKey,
): Promise<ResponseHeader | undefined> {
  const deletion = DeleteRangeRequest.create({ key });
  const { header } = await client.txn({
    compare: [createdAt(key, rev)],
    success: [RequestOp.create({ requestDeleteRange: deletion })],
  });
  return header;
}

async function leaderOf(client: LocalClient, name: Uint8Array): Promise<LeaderResponse> {
  const { header, kvs } = await client.range(new LockQueue(client, name).firstRequest);
  const first = kvs[0];
  if (first === undefined) throw new RpcError('Unknown', 'election: no leader');
  return { header, kv: KeyValue.decode(first) };
}
