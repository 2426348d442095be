/** Members of the previous release and of this build must understand each other's peer requests. */

import assert from 'node:assert/strict';
import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import {
  modRevision,
  OUTVOTED,
  restoreAll,
  restoreAlone,
  saveSnapshot,
} from '../live/corruption/restores.ts';
import { LiveCluster } from '../support/live-cluster.ts';
import { ROOT } from '../support/project.ts';
import { installer, PREVIOUS } from '../support/releases.ts';
import { clusterWith, comes, ctl, page } from '../support/self-healing.ts';

const REPAIR = '--auto-repair-interval=1h';

for (const [name, own, others] of [
  ['the previous release', PREVIOUS, ROOT],
  ['this build', ROOT, PREVIOUS],
] as const) {
  it(`with auto-rejoin, one member of ${name} bootstraps with two of the other, and rejoins them after losing its disk`, {
    timeout: 120_000,
  }, async (t) => {
    installer(t)(own, others);

    // No member bootstraps until it has accepted the reports of all the others, which are empty.
    const cluster = await LiveCluster.start(3, {
      flags: ['--auto-rejoin', '--auto-promote-learners'],
    });
    t.after(() => cluster.dispose());
    const member = cluster.members[0] ?? assert.fail();
    assert.ok(member.log.includes(`from ${own}\n`));
    await cluster.equalHash();
    const { id } = await cluster.status(member);

    // An empty member waits until it has accepted the report of a running one.
    await member.kill();
    rmSync(member.dataDir, { recursive: true });
    await member.restart();
    assert.notEqual((await cluster.status(member)).id, id);
    await cluster.equalHash();
  });

  it(`${name} keeps the verdict that the other has stored, and auto-repair then replaces the data`, {
    timeout: 120_000,
  }, async (t) => {
    const install = installer(t);
    install(others);
    const cluster = await clusterWith(t, 3);
    const [outvoted, b, c] = await restoreAlone(cluster);
    outvoted.spawn();
    await comes(OUTVOTED, () => page(outvoted, '/readyz'));

    // A repair waits until the quorum has reached the member's revision, so only they apply this put.
    const compare = [{ key: btoa('k'), target: 'MOD', mod_revision: 2 }];
    const success = [{ request_put: { key: btoa('other') } }];
    const body = JSON.stringify({ compare, success });
    const response = await fetch(`http://${b.endpoint}/v3/kv/txn`, { method: 'POST', body });
    assert.match(await response.text(), /"succeeded":true/);

    await Promise.all(cluster.members.map((member) => member.stop()));
    install(own, others);
    outvoted.spawn();
    await comes(/rejecting clients.*"recorded-in"/, () => outvoted.log);
    assert.ok(outvoted.log.includes(`from ${own}\n`));
    await Promise.all([b.restart(REPAIR), c.restart(REPAIR)]);
    await comes(OUTVOTED, () => page(outvoted, '/readyz'));

    await outvoted.stop();
    outvoted.spawn(REPAIR);
    await comes(/repair finished/, () => outvoted.log);
    assert.equal(await modRevision(outvoted), '2');
    assert.equal(await ctl(outvoted, 'get', 'other'), 'other\n\n');
  });

  it(`with auto-repair, two members of the other outvote and repair one of ${name}`, {
    timeout: 120_000,
  }, async (t) => {
    installer(t)(own, others);
    const cluster = await clusterWith(t, 3, REPAIR);
    // Only a restored or migrated cluster has the ID that a later restore derives from the flags.
    await restoreAll(cluster, await saveSnapshot(await cluster.leader()));
    const [restored, b] = await restoreAlone(cluster);
    restored.spawn();
    await comes(/repair finished/, () => restored.log);
    assert.deepEqual([await modRevision(restored), await modRevision(b)], ['2', '2']);
    assert.deepEqual(
      cluster.members.map(({ dataDir }) => existsSync(join(dataDir, 'wrong-state.db'))),
      [true, false, false],
    );
    assert.equal(await ctl(b, 'put', 'k', 'w'), 'OK\n');
  });
}
