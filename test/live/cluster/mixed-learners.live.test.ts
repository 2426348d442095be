/** Requests that etcd's releases apply differently, in a cluster of etcd and etcd-ts. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Metadata } from '@grpc/grpc-js';
import { call, type Fields } from '../../support/clients/grpc-client.ts';
import { untilVersionIsSet } from '../../support/cluster-version.ts';
import { LiveCluster } from '../../support/live-cluster.ts';
import { etcdLine, freePort, liveSkipReason, type MemberProcess } from '../../support/processes.ts';
import { STABLE_LEADER } from '../../support/stable-leader.ts';

const skip = liveSkipReason('etcd');

it('in a mixed cluster, MemberUpdate keeps learner status, and a forwarded promotion carries the auth token', {
  skip,
}, async (t) => {
  const flags = [STABLE_LEADER, '--strict-reconfig-check=false', '--bcrypt-cost=4'];
  const cluster = await LiveCluster.start(2, { kind: ['etcd', 'etcd-ts'], flags });
  t.after(() => cluster.dispose());
  const [leader, follower] = cluster.members as [MemberProcess, MemberProcess];
  await cluster.moveLeader(leader);
  const request = (method: string, fields: Fields, metadata = new Metadata()) =>
    call(cluster.client(follower), `/etcdserverpb.${method}`, fields, metadata);
  const peerURLs = async () => [`http://127.0.0.1:${await freePort()}`];

  // Before 3.6, etcd drops a membership change that follows another one without an entry between.
  await request('Auth/UserAdd', { name: 'root', password: 'secret' });
  const added = await request('Cluster/MemberAdd', { peerURLs: await peerURLs(), isLearner: true });
  const { ID } = added['member'] as Fields;
  await request('Auth/RoleAdd', { name: 'root' });
  await request('Cluster/MemberUpdate', { ID, peerURLs: await peerURLs() });
  await call(cluster.client(leader), '/etcdserverpb.Auth/UserGrantRole', {
    user: 'root',
    role: 'root',
  });
  const listed = await call(cluster.client(leader), '/etcdserverpb.Cluster/MemberList', {});
  const learners = (listed['members'] as Fields[]).filter(({ isLearner }) => isLearner === true);
  assert.deepEqual(
    learners.map((learner) => learner['ID']),
    [ID],
  );

  await request('Auth/AuthEnable', {});
  const { token } = await request('Auth/Authenticate', { name: 'root', password: 'secret' });
  const metadata = new Metadata();
  metadata.set('token', String(token));
  // The leader checks the token first, and then finds that the learner has not started.
  await assert.rejects(request('Cluster/MemberPromote', { ID }, metadata), /in sync with leader/);
});

it('during NOSPACE, etcd-ts applies a nested put that etcd acknowledges, and proposes none', {
  skip,
}, async (t) => {
  const cluster = await LiveCluster.start(2, { kind: ['etcd', 'etcd-ts'] });
  t.after(() => cluster.dispose());
  const [etcd, etcdTs] = cluster.members as [MemberProcess, MemberProcess];
  await untilVersionIsSet(etcd);
  const request = (member: MemberProcess, method: string, fields: Fields) =>
    call(cluster.client(member), `/etcdserverpb.${method}`, fields);
  const putNested = (member: MemberProcess, key: string) =>
    request(member, 'KV/Txn', {
      success: [{ requestTxn: { success: [{ requestPut: { key } }] } }],
    });
  const has = async (member: MemberProcess, key: string) =>
    (await request(member, 'KV/Range', { key }))['count'] === '1';

  await request(etcdTs, 'Maintenance/Alarm', {
    action: 'ACTIVATE',
    memberID: '1',
    alarm: 'NOSPACE',
  });
  await assert.rejects(putNested(etcdTs, 'a'), /database space exceeded/);
  assert.deepEqual([await has(etcd, 'a'), await has(etcdTs, 'a')], [false, false]);

  // etcd rejects it since 3.5.33, 3.6.14 and 3.7.1.
  const response = await putNested(etcd, 'b').catch((error: unknown) =>
    assert.match(String(error), /database space exceeded/),
  );
  assert.equal(await has(etcdTs, 'b'), etcdLine() !== '3.7');
  if (response !== undefined) await cluster.equalHash();
});
