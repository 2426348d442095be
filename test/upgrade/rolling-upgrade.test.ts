/** `npm run test:upgrade`: from the built checkout in `PREVIOUS_RELEASE` to this build and back, under load. */
import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { ClusterLoad } from '../support/clients/cluster-load.ts';
import { LiveCluster } from '../support/live-cluster.ts';
import { ROOT, temporaryFolder } from '../support/processes.ts';
import { PREVIOUS } from '../support/releases.ts';
import { until } from '../support/until.ts';

/** A member that misses {@link WRITES} needs a snapshot, so each build receives one from the other. */
const FLAGS = ['--snapshot-count=20', '--snapshot-catchup-entries=10'];
const WRITES = 100;

it('a rolling upgrade and back -> no write, watch event or lease is lost', async (t) => {
  assert.notEqual(PREVIOUS, ROOT);
  const bin = temporaryFolder();
  t.after(() => rmSync(bin, { recursive: true }));
  process.env['ETCD_TS_RELEASE_DIR'] = bin;
  const install = (checkout: string): void => {
    const script = `#!/bin/sh\necho "from ${checkout}"\nexec "${process.execPath}" "${checkout}/dist/bin/etcd-ts.js" "$@"\n`;
    writeFileSync(join(bin, 'etcd-ts'), script, { mode: 0o755 });
  };

  install(PREVIOUS);
  const cluster = await LiveCluster.start(3, { flags: FLAGS });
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
  t.diagnostic(
    `${load.acknowledged} writes; all members have the hash ${await cluster.equalHash()}`,
  );
});
