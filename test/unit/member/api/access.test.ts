/** Calls every method with auth enabled: without a token, and as a user without permissions. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { utf8Bytes } from '../../../../src/base/utf8.ts';
import {
  AuthUserGetRequest,
  CampaignRequest,
  Compare,
  DeleteRangeRequest,
  LeaderKey,
  LeaderRequest,
  LeaseTimeToLiveRequest,
  LockRequest,
  type MessageCodec,
  ProclaimRequest,
  PutRequest,
  RangeRequest,
  ResignRequest,
  TxnRequest,
  UnlockRequest,
  WatchCreateRequest,
  WatchRequest,
  WatchResponse,
} from '../../../../src/pb/index.ts';
import { type SimUsers, usersMember } from '../../../support/core/auth/sim-users.ts';
import { FakeBidiCall, FakeUnaryCall } from '../../../support/server/fake-calls.ts';

const NOBODY = 'user name is empty';
const DENIED = 'permission denied';

/** A method's expected results for a caller without a token, and for a user without permissions. */
interface Expected {
  readonly nobody: string;
  readonly user: string;
}

/** Applies to every method that is not listed below, including methods added in the future. */
const RESTRICTED: Expected = { nobody: NOBODY, user: DENIED };
const FOR_USERS: Expected = { nobody: NOBODY, user: 'OK' };
const FOR_ALL: Expected = { nobody: 'OK', user: 'OK' };

/** Reflection needs no authentication; this is its error for an empty request. */
const REFLECTION: Expected = {
  nobody: 'invalid MessageRequest: <nil>',
  user: 'invalid MessageRequest: <nil>',
};

const EXCEPTIONS: Readonly<Record<string, Expected>> = {
  'etcdserverpb.Auth/Authenticate': {
    nobody: 'authentication failed, invalid user ID or password',
    user: 'authentication failed, invalid user ID or password',
  },
  'etcdserverpb.Auth/AuthStatus': FOR_ALL,
  'etcdserverpb.Auth/UserGet': FOR_USERS,
  'etcdserverpb.Cluster/MemberList': FOR_USERS,
  'etcdserverpb.Lease/LeaseGrant': FOR_USERS,
  // The request is for a lease that does not exist, and so has no keys that would need permissions.
  'etcdserverpb.Lease/LeaseKeepAlive': FOR_USERS,
  'etcdserverpb.Lease/LeaseLeases': FOR_USERS,
  'etcdserverpb.Lease/LeaseRevoke': { nobody: NOBODY, user: 'requested lease not found' },
  'etcdserverpb.Lease/LeaseTimeToLive': FOR_USERS,
  'etcdserverpb.Maintenance/Alarm': FOR_USERS,
  'etcdserverpb.Maintenance/Status': FOR_USERS,
  // A feature serves it, and the simulated member has none.
  'etcdts.Activity/ListLimits': {
    nobody: NOBODY,
    user: 'unknown method /etcdts.Activity/ListLimits',
  },
  'etcdts.Activity/WhoAmI': FOR_USERS,
  // As in etcd, an Observe stream without read permission closes with status OK.
  'v3electionpb.Election/Observe': { nobody: 'the end', user: 'the end' },
  'grpc.reflection.v1.ServerReflection/ServerReflectionInfo': REFLECTION,
  'grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo': REFLECTION,
  'grpc.health.v1.Health/Check': FOR_ALL,
  'grpc.health.v1.Health/List': FOR_ALL,
  'grpc.health.v1.Health/Watch': FOR_ALL,
};

function encoded<Request>(codec: MessageCodec<Request>, fields: Partial<Request>): Uint8Array {
  return codec.encode(codec.create(fields));
}

const key = utf8Bytes('x');
const leader = LeaderKey.create({ name: key, key, rev: 1 });
/** The requests that need a key or a name; all others are empty. */
const REQUESTS: Readonly<Record<string, Uint8Array>> = {
  'etcdserverpb.KV/Range': encoded(RangeRequest, { key }),
  'etcdserverpb.KV/RangeStream': encoded(RangeRequest, { key }),
  'etcdserverpb.KV/Put': encoded(PutRequest, { key }),
  'etcdserverpb.KV/DeleteRange': encoded(DeleteRangeRequest, { key }),
  'etcdserverpb.KV/Txn': encoded(TxnRequest, { compare: [Compare.create({ key })] }),
  'etcdserverpb.Watch/Watch': encoded(WatchRequest, {
    createRequest: WatchCreateRequest.create({ key }),
  }),
  'etcdserverpb.Lease/LeaseTimeToLive': encoded(LeaseTimeToLiveRequest, { ID: 1n, keys: true }),
  'etcdserverpb.Auth/UserGet': encoded(AuthUserGetRequest, { name: 'u' }),
  'v3lockpb.Lock/Lock': encoded(LockRequest, { name: key }),
  'v3lockpb.Lock/Unlock': encoded(UnlockRequest, { key }),
  'v3electionpb.Election/Campaign': encoded(CampaignRequest, { name: key }),
  'v3electionpb.Election/Proclaim': encoded(ProclaimRequest, { leader }),
  'v3electionpb.Election/Resign': encoded(ResignRequest, { leader }),
  'v3electionpb.Election/Leader': encoded(LeaderRequest, { name: key }),
  'v3electionpb.Election/Observe': encoded(LeaderRequest, { name: key }),
};

/** Calls the method, and returns its error text, or `OK` if it responds. */
async function callMethod({ sim }: SimUsers, path: string): Promise<string> {
  const request = REQUESTS[path.slice(1)] ?? new Uint8Array(0);
  const method = sim.services.get(path);
  if (method?.kind === 'unary') {
    const call = new FakeUnaryCall(sim.headers);
    method.handler(call, request);
    await sim.until(() => call.isOver);
    return textOf(call.failure?.message);
  }
  const call = new FakeBidiCall(sim.headers);
  if (method?.kind === 'server-stream') method.handler(call, request);
  else if (method?.kind === 'bidi') {
    method.handler(call);
    call.receive(request);
  }
  await sim.until(() => call.isOver || call.sent.length > 0);
  const [response] = call.sent;
  if (call.hasEnded && response === undefined) return 'the end';
  const isWatch = path === '/etcdserverpb.Watch/Watch' && response !== undefined;
  return textOf(isWatch ? WatchResponse.decode(response).cancelReason : call.failure?.message);
}

function textOf(message: string | undefined): string {
  return message?.replace(/^.*etcdserver: /, '') ?? 'OK';
}

describe('access to every method', () => {
  it('API-I15: anonymous or unprivileged caller -> denied, except by methods open to it', async () => {
    const users = await usersMember();
    const methods = [...users.sim.services.keys()];
    assert.ok(methods.length > 40);
    for (const path of methods) {
      const expected = EXCEPTIONS[path.slice(1)] ?? RESTRICTED;
      assert.equal(await callMethod(users.as(), path), expected.nobody, `${path}, nobody`);
      assert.equal(await callMethod(users.as('u'), path), expected.user, `${path}, a user`);
    }
    await users.sim.stop();
  });
});
