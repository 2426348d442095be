/**
 * Patroni elects a PostgreSQL leader through an etcd-ts cluster, and fails over when it dies. Run
 * manually (`npm run test:patroni`), since Patroni waits at least 20 s before a failover.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { PatroniNode, patroniSkipReason } from '../../support/clients/patroni.ts';
import { LiveCluster } from '../../support/live-cluster.ts';

const PATIENCE_MS = 90_000;

/** Waits until the node has the role, and serves. */
async function untilRole(node: PatroniNode, role: string): Promise<void> {
  const endMs = Date.now() + PATIENCE_MS;
  while (Date.now() < endMs) {
    const state = await node.state();
    if (state?.state === 'running' && state.role === role) return;
    await sleep(100);
  }
  assert.fail(`${node.name} is no ${role}:\n${node.log}`);
}

describe('Patroni on three members', { skip: patroniSkipReason() }, () => {
  it('elects a leader, and fails over to the replica', { timeout: 240_000 }, async (t) => {
    const etcd = await LiveCluster.start(3);
    const hosts = etcd.members.map(({ endpoint }) => endpoint);
    const nodes: PatroniNode[] = [];
    try {
      const first = await PatroniNode.start('first', hosts);
      nodes.push(first);
      await untilRole(first, 'master');
      const second = await PatroniNode.start('second', hosts);
      nodes.push(second);
      await untilRole(second, 'replica');
      first.sql('CREATE TABLE orders AS SELECT 42 AS id');
      // One of the members goes too, so that the nodes have to find the others.
      await etcd.members[0]?.kill();
      const startMs = Date.now();
      first.kill();
      await untilRole(second, 'master');
      t.diagnostic(`failover after ${Date.now() - startMs} ms`);
      assert.equal(second.sql('SELECT id FROM orders'), '42');
      assert.equal(second.sql('SELECT pg_is_in_recovery()'), 'f');
    } finally {
      for (const node of nodes) node.dispose();
      await etcd.dispose();
    }
  });
});
