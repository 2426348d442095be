/** Auto-repair changes nothing where it cannot prove that a change is safe. */
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { alterOurs } from '../../support/faults/altered-state.ts';
import { freePort, liveSkipReason, MemberProcess } from '../../support/processes.ts';
import { clusterWith, comes, ctl, utl } from '../../support/self-healing.ts';

type Three = [MemberProcess, MemberProcess, MemberProcess];
const REPAIR = '--auto-repair-interval=1h';

describe('auto-repair when a repair may be unsafe', { skip: liveSkipReason('etcdctl') }, () => {
  it('FIRST-I2: two disks are lost -> their members wait; bootstrapped again, they reject the survivor', async (t) => {
    const cluster = await clusterWith(t, 3, REPAIR);
    const [survivor, b, c] = cluster.members as Three;
    assert.equal(await ctl(survivor, 'put', 'old', 'x'), 'OK\n');
    await Promise.all(cluster.members.map((member) => member.stop()));
    for (const member of [b, c]) {
      rmSync(member.dataDir, { recursive: true });
      member.spawn();
    }
    for (const member of [b, c]) await comes(/no response from m0; http:\S+: \w/, () => member.log);
    assert.equal(await b.stop(), -15);
    assert.equal(existsSync(b.dataDir), false);
    const aside = `${survivor.dataDir}.aside`;
    renameSync(survivor.dataDir, aside);
    await Promise.all([survivor.restart(), b.restart()]);
    await survivor.stop();
    rmSync(survivor.dataDir, { recursive: true });
    renameSync(aside, survivor.dataDir);
    survivor.spawn();
    await comes(/request cluster ID mismatch/, () => b.log);
    assert.equal(await ctl(b, 'get', 'old'), '');
  });

  it('FIRST-I2: all disks are lost, with --initial-cluster-state existing -> only etcdutl-ts bootstrap creates a cluster', async (t) => {
    const flags = ['--auto-rejoin', '--initial-cluster-state=existing'];
    const clientPort = await freePort();
    const bootstrap = () => utl('bootstrap', `--endpoints=127.0.0.1:${clientPort}`);
    const starting = MemberProcess.start({ kind: 'etcd-ts', clientPort, flags });
    t.after(async () => (await starting).dispose());
    assert.match(await bootstrap(), /^0 .*permitted the member/s);
    const member = await starting;
    assert.equal(await ctl(member, 'put', 'k', 'v'), 'OK\n');
    assert.match(await bootstrap(), /^0 \S+ serves clients.\n$/);
    assert.equal(await ctl(member, 'get', 'k'), 'k\nv\n');
    await member.stop();
    rmSync(member.dataDir, { recursive: true });
    member.spawn();
    await comes(/create an empty cluster with etcdutl-ts bootstrap/, () => member.log);
    assert.equal(existsSync(member.dataDir), false);
  });

  it('HEAL-I8: InitialCorruptCheck stops a diverged member unless a majority allows a repair, which waits for the old state to be saved', async (t) => {
    const cluster = await clusterWith(t, 3, REPAIR, '--feature-gates=InitialCorruptCheck=true');
    const [victim, , absent] = cluster.members as Three;
    await ctl(victim, 'put', 'k', 'as-written');
    await cluster.equalHash();
    await absent.stop();
    await victim.stop();
    await alterOurs(victim.dataDir, { from: 'as-written', to: 'as-rotten!' });
    victim.spawn();
    assert.equal(await victim.exited, 1);
    assert.match(victim.log, /found data inconsistency with peers/);
    await absent.restart();
    const obstacle = join(victim.dataDir, 'wrong-state.tmp');
    mkdirSync(obstacle);
    victim.spawn();
    await comes(/failed to compare KV hashes or repair this member.*EISDIR/, () => victim.log);
    assert.doesNotMatch(victim.log, /applying snapshot/);
    rmSync(obstacle, { recursive: true });
    await comes(/repair finished/, () => victim.log);
    assert.equal(await ctl(victim, 'get', 'k'), 'k\nas-written\n');
  });
});
