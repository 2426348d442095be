// run: with threads

/** Leases that clients renew in time through a follower do not expire. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { call } from '../../support/clients/grpc-client.ts';
import { grant, renew } from '../../support/core/lease/live-leases.ts';
import { PeerLinks } from '../../support/faults/peer-links.ts';
import { LiveCluster } from '../../support/live-cluster.ts';
import { liveSkipReason, type MemberProcess } from '../../support/processes.ts';
import { STABLE_LEADER } from '../../support/stable-leader.ts';

describe('lease renewals through a follower', () => {
  for (const kind of ['etcd-ts', 'etcd'] as const) {
    const skip = kind === 'etcd' && liveSkipReason('etcd');
    it(`${kind} leader, 200 ms delay -> 1,000 renewals all succeed`, { skip }, async (t) => {
      const links = new PeerLinks();
      t.after(() => links.dispose());
      const options = { kind: [kind, 'etcd-ts'] as const, links, flags: [STABLE_LEADER] };
      const cluster = await LiveCluster.start(2, options);
      t.after(() => cluster.dispose());
      const [leader, follower] = cluster.members as [MemberProcess, MemberProcess];
      await cluster.moveLeader(leader);
      const ids = await grant(cluster.client(leader), 1000, 60);

      // Eight at a time would take 25 s, twice the request timeout.
      links.delayMs = 100;
      assert.deepEqual(await renew(cluster.client(follower), ids), Array(1000).fill(60));

      // TTL lookups are forwarded in the same way.
      const lookUp = async (ID: number): Promise<number> => {
        const path = '/etcdserverpb.Lease/LeaseTimeToLive';
        return Number((await call(cluster.client(follower), path, { ID }))['grantedTTL']);
      };
      // An unknown lease among them shows that each response reaches its own caller.
      const granted = await Promise.all(ids.with(500, 9999).map(lookUp));
      assert.deepEqual(granted, Array(1000).fill(60).with(500, 0));
    });
  }

  it('NODE-I27: the leader is paused for longer than the TTL -> no lease expires', async (t) => {
    const cluster = await LiveCluster.start(3);
    t.after(() => cluster.dispose());
    const leader = await cluster.leader();
    const followers = cluster.members.filter((member) => member !== leader);
    const clients = followers.map((member) => cluster.client(member));
    const ids = await grant(cluster.client(leader), 20, 3);
    const keepAlive = async (forMs: number): Promise<void> => {
      for (const endMs = performance.now() + forMs; performance.now() < endMs; await sleep(200)) {
        const ttls = await Promise.all(clients.map((client) => renew(client, ids)));
        assert.deepEqual(ttls.flat(), Array(40).fill(3));
      }
    };

    leader.signal('SIGSTOP');
    await keepAlive(5000).finally(() => leader.signal('SIGCONT'));
    // The old leader has seen no renewal for longer than the TTL. It must revoke nothing.
    await keepAlive(1500);
  });
});
