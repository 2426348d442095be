/** Concurrent membership changes, and member removal, in a running etcd-ts cluster. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { changeMembership } from '../../support/change-membership.ts';
import { call, KV } from '../../support/clients/grpc-client.ts';
import { LiveCluster } from '../../support/live-cluster.ts';
import { untilLogged } from '../../support/member-log.ts';
import type { MemberProcess } from '../../support/processes.ts';
import { STABLE_LEADER } from '../../support/stable-leader.ts';

/** 5 s plus two election timeouts. */
const REQUEST_TIMEOUT_MS = 11_000;
const REMOVED = 'the member has been permanently removed from the cluster';
const MUST_GO = 'data-dir used by this member must be removed';

async function assertExitsAsRemoved(member: MemberProcess): Promise<void> {
  assert.equal(await member.exited, 0);
  await untilLogged(member, REMOVED);
  await untilLogged(member, MUST_GO);
}

describe('changes of membership', () => {
  let cluster: LiveCluster;
  before(async () => {
    cluster = await LiveCluster.start(3, { flags: [STABLE_LEADER] });
  });
  after(async () => {
    await cluster.dispose();
  });

  const idOf = async (member: MemberProcess): Promise<string> => (await cluster.status(member)).id;

  it('concurrent updates through all members succeed without a timeout', async () => {
    const startMs = Date.now();
    const updates = cluster.members.flatMap((through) =>
      cluster.members.map(async (member) =>
        call(cluster.client(through), '/etcdserverpb.Cluster/MemberUpdate', {
          ID: await idOf(member),
          peerURLs: [member.peerUrl],
        }),
      ),
    );
    assert.equal((await Promise.all(updates)).length, 9);
    assert.ok(Date.now() - startMs < REQUEST_TIMEOUT_MS);
  });

  it('a leader removes itself -> responds and exits; the others elect a new leader', {
    timeout: 120_000,
  }, async (t) => {
    const leader = await cluster.leader();
    const others = cluster.members.filter((member) => member !== leader);
    await changeMembership(cluster.client(leader), 'MemberRemove', { ID: await idOf(leader) });
    const startMs = Date.now();
    // The error shows that the member stops before the put can time out.
    const waiting = KV.put(cluster.client(leader), Buffer.from('k'), Buffer.from('lost'));
    await assert.rejects(waiting, { details: 'etcdserver: server stopped' });
    await assertExitsAsRemoved(leader);
    const next = await cluster.leader(others);
    await KV.put(cluster.client(next), Buffer.from('k'), Buffer.from('v'));
    t.diagnostic(`the others write after ${Date.now() - startMs} ms`);
    leader.spawn();
    await assertExitsAsRemoved(leader);
    await leader.dispose();
    cluster.members.splice(cluster.members.indexOf(leader), 1);
  });
});

describe('a member that is removed while it is down', () => {
  it('learns of its removal at restart, and exits', { timeout: 120_000 }, async () => {
    const cluster = await LiveCluster.start(3, { flags: [STABLE_LEADER] });
    try {
      const leader = await cluster.leader();
      const gone = cluster.members.find((member) => member !== leader);
      assert.ok(gone !== undefined);
      const { id } = await cluster.status(gone);
      await gone.kill();
      await changeMembership(cluster.client(leader), 'MemberRemove', { ID: id });
      gone.spawn();
      await assertExitsAsRemoved(gone);
      await KV.put(cluster.client(leader), Buffer.from('k'), Buffer.from('v'));
    } finally {
      await cluster.dispose();
    }
  });
});
