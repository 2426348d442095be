/** `npm run test:upgrade`: from the built checkout in `PREVIOUS_RELEASE` to this build and back, under load. */

import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { ClusterLoad } from '../support/clients/cluster-load.ts';
import { LiveCluster } from '../support/live-cluster.ts';
import { ROOT } from '../support/project.ts';
import { installer, PREVIOUS } from '../support/releases.ts';
import { until } from '../support/until.ts';

/** A member that misses {@link WRITES} needs a snapshot, so each build receives one from the other. */
const FLAGS = ['--snapshot-count=20', '--snapshot-catchup-entries=10'];
const WRITES = 100;

for (const [name, flags] of [
  ['by default', FLAGS],
  ['with auto-repair', [...FLAGS, '--auto-repair-interval=1m']],
] as const)
  it(`a rolling upgrade and back, ${name} -> no write, watch event or lease is lost`, async (t) => {
    const install = installer(t);
    install(PREVIOUS);
    const cluster = await LiveCluster.start(3, { flags });
    t.after(() => cluster.dispose());
    const load = await ClusterLoad.start(() => cluster.members.map(({ endpoint }) => endpoint));
    t.after(() => load.stop());
    const untilWritten = async (): Promise<void> => {
      const total = load.acknowledged + WRITES;
      await until('writes are acknowledged', () => load.acknowledged >= total);
    };

    for (const checkout of [ROOT, PREVIOUS]) {
      install(checkout);
      for (const [at, member] of cluster.members.entries()) {
        // Each build also has to open what the other leaves after a crash.
        await (at === 1 ? member.kill() : member.stop());
        await untilWritten();
        await member.restart();
        assert.ok(member.log.includes(`from ${checkout}\n`));
        if (at === 0) {
          const metrics = await (await fetch(`http://${member.endpoint}/metrics`)).text();
          assert.match(metrics, /^etcd_network_snapshot_receive_success\S* [1-9]/m);
        }
        await cluster.moveLeader(member);
        await untilWritten();
      }
    }
    await load.check();
    for (const { dataDir } of cluster.members)
      assert.ok(!existsSync(join(dataDir, 'wrong-state.db')));
    t.diagnostic(
      `${load.acknowledged} writes; all members have the hash ${await cluster.equalHash()}`,
    );
  });
