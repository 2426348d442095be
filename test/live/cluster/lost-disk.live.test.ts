/** Members that start without their data, under default settings. */
import assert from 'node:assert/strict';
import { existsSync, readdirSync, rmSync } from 'node:fs';
import { describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { call, callBytes, encodeRequest, grpcClient } from '../../support/clients/grpc-client.ts';
import { LiveCluster } from '../../support/live-cluster.ts';
import {
  freePort,
  liveSkipReason,
  MemberProcess,
  ownCommand,
  run,
} from '../../support/processes.ts';
import { until } from '../../support/until.ts';

const REMEDY = /ended \(1\).*member replace.*--auto-rejoin/s;
const TXN = '/etcdserverpb.KV/Txn';

async function loseDisk(member: MemberProcess): Promise<void> {
  await member.kill();
  rmSync(member.dataDir, { recursive: true });
}

/** On loopback, a member listens for its cluster for only 0.3 s, which peers on a busy machine can miss. */
function onTheNetwork({ peerUrl }: MemberProcess): string {
  return `--listen-peer-urls=${peerUrl.replace('127.0.0.1', '0.0.0.0')}`;
}

/** Runs the command that the log of a waiting member prints. */
async function confirm({ log }: MemberProcess): Promise<void> {
  const command = /run this as its user: ([^"]+)"/.exec(log)?.[1];
  assert.ok(command !== undefined, log);
  assert.equal((await run('sh', ['-c', command])).code, 0);
}

describe('a member that has lost its disk', { skip: liveSkipReason('etcd') }, () => {
  for (const kind of ['etcd-ts', 'etcd'] as const) {
    it(`FIRST-I1: beside ${kind}, it waits for a peer, fails to start, and writes nothing`, async (t) => {
      const cluster = await LiveCluster.start(3, { kind: [kind, kind, 'etcd-ts'] });
      t.after(() => cluster.dispose());
      const [a, b, lost] = cluster.members as [MemberProcess, MemberProcess, MemberProcess];
      await cluster.equalHash();
      await loseDisk(lost);
      await a.stop();
      await assert.rejects(lost.restart('--initial-cluster-state=existing'), REMEDY);
      await b.stop();
      lost.spawn();
      await until('it waits', () => lost.log.includes('waiting until it can safely start'));
      b.spawn();
      await assert.rejects(lost.untilServing(), REMEDY);
      assert.ok(!existsSync(lost.dataDir));
    });

    it(`FIRST-I4: its flags name only itself, and its peers run ${kind} -> it creates no second cluster`, async (t) => {
      const first = await MemberProcess.start({
        kind: 'etcd-ts',
        name: 'm0',
        flags: ['--strict-reconfig-check=false', '--max-cluster-version=3.5'],
      });
      const client = grpcClient(first.endpoint);
      const members = [first];
      t.after(() => {
        client.close();
        return Promise.all(members.map((member) => member.dispose()));
      });
      let initialCluster = `m0=${first.peerUrl}`;
      for (const name of ['m1', 'm2']) {
        const peerPort = await freePort();
        const peerURLs = [`http://127.0.0.1:${peerPort}`];
        await call(client, '/etcdserverpb.Cluster/MemberAdd', { peerURLs });
        initialCluster += `,${name}=${peerURLs[0]}`;
        const flags = ['--initial-cluster-state=existing'];
        members.push(await MemberProcess.start({ kind, name, peerPort, initialCluster, flags }));
      }
      await loseDisk(first);
      await members[1]?.untilServing();
      const [command, ...args] = ownCommand('etcd-ts');
      const flags = [
        // As in etcd, only a named member advertises the default route's address in its own cluster.
        '--name=m0',
        `--data-dir=${first.dataDir}`,
        onTheNetwork(first),
        `--listen-client-urls=http://${first.endpoint}`,
        `--advertise-client-urls=http://${first.endpoint}`,
      ];
      const predicted = await run(command, [...args, 'dry-run', ...flags]);
      assert.match(predicted.stdout, /^error .*expects a member of its own cluster/m);
      // With these flags, auto-rejoin has no peer to ask either.
      for (const more of [['--auto-rejoin'], []]) {
        await first.kill();
        first.spawn(onTheNetwork(first), ...more);
        await until(
          () => `it waits: ${first.log}`,
          () => /waits for an operator.*first list all members/.test(first.log),
        );
      }
      await Promise.all(members.slice(1).map((member) => member.kill()));
      await sleep(1000);
      assert.ok(!existsSync(first.dataDir));
    });
  }

  it('FIRST-I1: the only voter that has seen it run is down -> it waits, and is then refused', async (t) => {
    const ports = [await freePort(), await freePort(), await freePort()];
    const initialCluster = ports.map((port, at) => `m${at}=http://127.0.0.1:${port}`).join();
    const launch = async (at: number): Promise<MemberProcess> => {
      const peerPort = ports[at] ?? 0;
      const options = { kind: 'etcd-ts', name: `m${at}`, peerPort, initialCluster } as const;
      const member = await MemberProcess.launch(options);
      t.after(() => member.dispose());
      return member;
    };
    const [witness, behind] = [await launch(0), await launch(1)];
    await Promise.all([witness.untilServing(), behind.untilServing()]);
    await behind.stop();
    const lost = await launch(2);
    // One of three voters is not half of them.
    await until('it waits', () => lost.log.includes('too few voters confirm'));
    await confirm(lost);
    await lost.untilServing();
    const client = grpcClient(witness.endpoint);
    t.after(() => client.close());
    await call(client, '/etcdserverpb.KV/Put', { key: Buffer.from('k') });
    await Promise.all([loseDisk(lost), witness.kill()]);
    behind.spawn();
    lost.spawn();
    await until('it waits again', () => lost.log.includes('too few voters confirm'));
    assert.ok(!existsSync(lost.dataDir));
    witness.spawn();
    await assert.rejects(lost.untilServing(), REMEDY);
  });

  it('FIRST-I1: a voter dies between member add and the start -> the logged command lets it join', async (t) => {
    const cluster = await LiveCluster.start(2, { flags: ['--strict-reconfig-check=false'] });
    t.after(() => cluster.dispose());
    const [a, dead] = cluster.members as [MemberProcess, MemberProcess];
    const peerPort = await freePort();
    const peerURLs = [`http://127.0.0.1:${peerPort}`];
    await call(cluster.client(a), '/etcdserverpb.Cluster/MemberAdd', { peerURLs });
    await dead.kill();
    const added = await MemberProcess.launch({
      kind: 'etcd-ts',
      name: 'm2',
      peerPort,
      initialCluster: `m0=${a.peerUrl},m1=${dead.peerUrl},m2=${peerURLs[0]}`,
      flags: ['--initial-cluster-state=existing'],
    });
    t.after(() => added.dispose());
    await until('it waits', () => added.log.includes('too few voters confirm'));
    await confirm(added);
    await added.untilServing();
    await call(cluster.client(a), '/etcdserverpb.KV/Put', { key: Buffer.from('k') });
    assert.deepEqual(readdirSync(added.dataDir), ['member']);
  });

  it('FIRST-I1: an etcd peer replays a long WAL before it lists the member as started', async (t) => {
    const ports = [await freePort(), await freePort(), await freePort()];
    const initialCluster = ports.map((port, at) => `m${at}=http://127.0.0.1:${port}`).join();
    const launch = async (at: number, kind: 'etcd' | 'etcd-ts'): Promise<MemberProcess> => {
      const flags = ['--max-txn-ops=200000'];
      const options = { kind, name: `m${at}`, peerPort: ports[at] ?? 0, initialCluster, flags };
      const member = await MemberProcess.launch(options);
      t.after(() => member.dispose());
      return member;
    };
    const [a, b] = [await launch(0, 'etcd'), await launch(1, 'etcd')];
    await a.untilServing();
    const client = grpcClient(a.endpoint);
    t.after(() => client.close());
    // The branch that does not run makes an entry cheap to apply, but slow to decode.
    const key = Buffer.from('k');
    const failure = Array.from({ length: 100_000 }, () => ({ requestRange: { key } }));
    const txn = encodeRequest(TXN, { success: [{ requestPut: { key } }], failure });
    for (let count = 0; count < 40; count++) await callBytes(client, TXN, txn);
    const lost = await launch(2, 'etcd-ts');
    await lost.untilServing();
    // Its sync also stores the commit index of the third member's start.
    await call(client, '/etcdserverpb.KV/Put', { key });
    await Promise.all([loseDisk(lost), a.stop(), b.kill()]);
    lost.spawn();
    await until('it waits', () => lost.log.includes('waiting until it can safely start'));
    a.spawn();
    await assert.rejects(lost.untilServing(), REMEDY);
    assert.ok(!existsSync(lost.dataDir));
  });

  it('FIRST-I4: two of three initial members have lost their disks, and only a later one runs -> no second cluster', async (t) => {
    const cluster = await LiveCluster.start(3, {
      flags: ['--strict-reconfig-check=false', '--max-cluster-version=3.5'],
    });
    t.after(() => cluster.dispose());
    const [a, b, down] = cluster.members as [MemberProcess, MemberProcess, MemberProcess];
    const peerPort = await freePort();
    const peerURLs = [`http://127.0.0.1:${peerPort}`];
    await call(cluster.client(await cluster.leader()), '/etcdserverpb.Cluster/MemberAdd', {
      peerURLs,
    });
    const initialCluster = [
      ...cluster.members.map(({ peerUrl }, at) => `m${at}=${peerUrl}`),
      `m3=${peerURLs[0]}`,
    ].join();
    const flags = ['--initial-cluster-state=existing'];
    const later = await MemberProcess.start({
      kind: 'etcd',
      name: 'm3',
      peerPort,
      initialCluster,
      flags,
    });
    t.after(() => later.dispose());
    await Promise.all([loseDisk(a), loseDisk(b), down.kill()]);
    for (const member of [a, b]) member.spawn(onTheNetwork(member));
    await until(
      () => `both wait: ${a.log}${b.log}`,
      () => [a, b].every(({ log }) => log.includes('has no data')),
    );
    await sleep(1000);
    assert.ok(!existsSync(a.dataDir) && !existsSync(b.dataDir));
  });
});
