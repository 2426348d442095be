/** NODE-I45: the remaining members repeat each kind of call throughout a planned change of the leader, and none fails. */

import assert from 'node:assert/strict';
import { defined } from '../../../src/base/assert.ts';
import { fromLatin1 } from '../../../src/base/bytes.ts';
import * as pb from '../../../src/pb/index.ts';
import { TreeError } from '../../../src/v2/index.ts';
import { FakeUnaryCall } from '../../support/server/fake-calls.ts';
import { createV2Node } from '../clients/v2-client.ts';
import type { SimMachine } from '../cluster/sim-machine.ts';
import { revokeLeases } from '../run/convergence.ts';
import type { Episode } from '../run/episode.ts';
import { PREDICTABLE } from '../run/episode.ts';
import type { Run } from '../run/run.ts';
import { USUAL_LIMITS } from '../run/traits.ts';

const key = fromLatin1('_planned');
const LEASE = 2_000_000n;

export const idOf = ({ process }: SimMachine) => process.member.raft.id;

/** Rejects if the call fails. */
export function call<T>(
  { process }: SimMachine,
  path: string,
  codec: { create(fields: Partial<T>): T; encode(request: T): Uint8Array },
  fields: NoInfer<Partial<T>>,
): Promise<Uint8Array> {
  const method = process.services.get(`/etcdserverpb.${path}`);
  assert.ok(method?.kind === 'unary');
  return new Promise((resolve, reject) => {
    const fail = ({ message }: { message: string }) => reject(new Error(`${path}: ${message}`));
    const unary = Object.assign(new FakeUnaryCall(), {
      reply: resolve,
      fail,
      clientCommonName: 'root',
    });
    method.handler(unary, codec.encode(codec.create(fields)));
  });
}

/** `count` is unique in a run. */
const CALLS: Record<string, (at: SimMachine) => (count: number) => Promise<unknown>> = {
  put: (at) => () => call(at, 'KV/Put', pb.PutRequest, { key }),
  range: (at) => () => call(at, 'KV/Range', pb.RangeRequest, { key }),
  v2: (at) => async (count) => {
    const outcome = await createV2Node(at, `/planned${count}`);
    if (outcome instanceof Error || outcome instanceof TreeError)
      assert.fail(JSON.stringify(outcome));
  },
  grant: (at) => () => call(at, 'Lease/LeaseGrant', pb.LeaseGrantRequest, { TTL: 60 }),
  ttl: (at) => () => call(at, 'Lease/LeaseTimeToLive', pb.LeaseTimeToLiveRequest, { ID: LEASE }),
  alarm: (at) => () => call(at, 'Maintenance/Alarm', pb.AlarmRequest, {}),
  auth: (at) => (count) => call(at, 'Auth/RoleAdd', pb.AuthRoleAddRequest, { name: `r${count}` }),
  membership: (at) => () =>
    call(at, 'Cluster/MemberUpdate', pb.MemberUpdateRequest, {
      ID: idOf(at),
      peerURLs: [at.peerUrl],
    }),
};

export const remove = (at: SimMachine, ID: bigint) =>
  call(at, 'Cluster/MemberRemove', pb.MemberRemoveRequest, { ID });
export const transfer = (leader: SimMachine, follower: SimMachine) =>
  call(leader, 'Maintenance/MoveLeader', pb.MoveLeaderRequest, { targetID: idOf(follower) });

export const CHANGES: Record<
  string,
  (leader: SimMachine, follower: SimMachine) => Promise<unknown>
> = {
  transfer,
  stop: (leader) => new Promise<void>((resolve) => leader.stop(resolve)),
  'removal through itself': (leader) => remove(leader, idOf(leader)),
  'removal through a follower': (leader, follower) => remove(follower, idOf(leader)),
};

export const PLANNED_CHANGES = Object.keys(CHANGES).map(
  (name): Episode => ({
    name: `planned ${name}`,
    load: 'own',
    // One of two members is no quorum.
    needs: {
      ...PREDICTABLE,
      ...USUAL_LIMITS,
      founders: name === 'stop' ? [3, 4, 5] : [2, 3, 3, 5],
      electionTicks: [10],
      legacy: [false],
      log: ['default'],
    },
    ...(name.startsWith('removal') && { changes: 'membership' }),
    run: (run) => play(run, name),
  }),
);

async function play(run: Run, name: string): Promise<void> {
  const { cluster, random, traits } = run;
  if (traits.strictReconfigCheck) await cluster.pass(6000);
  const leader = defined(cluster.leaders[0], 'a member leads');
  const others = cluster.machines.filter((one) => one !== leader);
  const follower = random.pick(others);
  await cluster.settled(
    call(leader, 'Lease/LeaseGrant', pb.LeaseGrantRequest, { ID: LEASE, TTL: 60 }),
  );
  const isReplaced = () => others.some(({ member }) => member?.raft.isLeader === true);
  let count = 1000 * cluster.steps;
  const clients = (name === 'transfer' ? cluster.machines : others).flatMap((at) =>
    Object.entries(CALLS).map(async ([kind, connect]) => {
      // Changes that two followers forward without a pause leave no gap for the leader's own.
      if (kind === 'membership' && at !== follower && at !== leader) return;
      // As in etcd, a new auth revision fails the writes in flight.
      if (kind === 'auth' && traits.auth) return;
      const next = connect(at);
      while (!isReplaced()) await next(count++);
      await next(count++);
    }),
  );
  const fail = (error: unknown): void => cluster.fail(`planned-change: ${String(error)}`);
  const calls = Promise.all(clients).catch(fail);
  await cluster.pass(random.upTo(20));
  const changed = CHANGES[name]?.(leader, follower).catch(fail);
  await cluster.run(isReplaced, 900, 'a new leader, before any election timeout');
  await cluster.settled(Promise.all([changed, calls]));
  await revokeLeases(run);
}
