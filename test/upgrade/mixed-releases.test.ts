/** Members of the previous release and of this build must understand each other's peer requests. */
import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { LiveCluster } from '../support/live-cluster.ts';
import { ROOT, temporaryFolder } from '../support/processes.ts';
import { PREVIOUS } from '../support/releases.ts';

for (const [name, own, others] of [
  ['the previous release', PREVIOUS, ROOT],
  ['this build', ROOT, PREVIOUS],
])
  it(`with auto-rejoin, one member of ${name} bootstraps with two of the other, and rejoins them after losing its disk`, {
    timeout: 120_000,
  }, async (t) => {
    assert.notEqual(PREVIOUS, ROOT);
    const bin = temporaryFolder();
    t.after(() => rmSync(bin, { recursive: true }));
    process.env['ETCD_TS_RELEASE_DIR'] = bin;
    const script = `#!/bin/sh
case " $* " in *" --name=m0 "*) checkout="${own}" ;; *) checkout="${others}" ;; esac
echo "from $checkout"
exec "${process.execPath}" "$checkout/dist/bin/etcd-ts.js" "$@"
`;
    writeFileSync(join(bin, 'etcd-ts'), script, { mode: 0o755 });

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
