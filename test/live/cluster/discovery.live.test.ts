/** Members find each other through a discovery service that runs on etcd or etcd-ts. */
import assert from 'node:assert/strict';
import { afterEach, describe, it } from 'node:test';
import {
  ETCD_TS,
  etcdLine,
  freePort,
  liveSkipReason,
  MemberProcess,
  realTool,
  run,
} from '../../support/processes.ts';

const skip = liveSkipReason('etcd', 'etcdctl');

const etcdctl = async (endpoint: string, ...args: string[]): Promise<string> => {
  const { code, stdout, stderr } = await run(realTool('etcdctl') ?? 'etcdctl', [
    `--endpoints=${endpoint}`,
    ...args,
  ]);
  assert.equal(code, 0, stderr);
  return stdout;
};

describe('discovery', { skip }, () => {
  const members: MemberProcess[] = [];
  afterEach(async () => {
    for (const member of members.splice(0)) await member.dispose();
  });

  for (const kind of ['etcd', 'etcd-ts'] as const) {
    it(`v3 discovery on ${kind}: two members join, and a third is rejected`, async () => {
      const service = await MemberProcess.start({ kind, name: 'service' });
      members.push(service);
      await etcdctl(service.endpoint, 'put', '/_etcd/registry/t/_config/size', '2');
      const flags = ['--discovery-token=t', `--discovery-endpoints=${service.endpoint}`];
      const found = await Promise.all(
        ['a', 'b'].map((name) =>
          MemberProcess.start({ kind: 'etcd-ts', name, flags, initialCluster: '' }),
        ),
      );
      members.push(...found);
      const [a, b] = found.map(({ endpoint }) => endpoint);
      await etcdctl(a ?? '', 'put', 'x', 'y');
      assert.equal(await etcdctl(b ?? '', 'get', 'x'), 'x\ny\n');

      const peer = `http://127.0.0.1:${await freePort()}`;
      const late = await run(process.execPath, [
        ETCD_TS,
        '--name=c',
        `--data-dir=${service.folder}/late`,
        `--listen-client-urls=http://127.0.0.1:0`,
        `--advertise-client-urls=http://127.0.0.1:1`,
        `--listen-peer-urls=${peer}`,
        `--initial-advertise-peer-urls=${peer}`,
        ...flags,
      ]);
      assert.equal(late.code, 1, late.stderr);
      assert.match(late.stderr, /failed to join discovery cluster \(discovery: cluster is full\)/);
    });
  }

  // etcd 3.6 removed the v2 API, and 3.7 the v2 discovery client; etcd-ts stands in for them.
  const serviceKind = etcdLine() === '3.5' ? 'etcd' : 'etcd-ts';
  const peerKind = etcdLine() === '3.7' ? 'etcd-ts' : 'etcd';

  it(`v2 discovery on ${serviceKind}: ${peerKind} and etcd-ts form a cluster`, async () => {
    const service = await MemberProcess.start({ kind: serviceKind, flags: ['--enable-v2'] });
    members.push(service);
    const url = `http://${service.endpoint}/v2/keys/clusters/t`;
    await fetch(`${url}/_config/size`, {
      method: 'PUT',
      body: new URLSearchParams({ value: '2' }),
    });
    const flags = [`--discovery=${url}`];
    const [peer, ours] = await Promise.all([
      MemberProcess.start({ kind: peerKind, name: 'peer', flags, initialCluster: '' }),
      MemberProcess.start({ kind: 'etcd-ts', name: 'ours', flags, initialCluster: '' }),
    ]);
    members.push(peer, ours);
    await etcdctl(peer.endpoint, 'put', 'x', 'y');
    assert.equal(await etcdctl(ours.endpoint, 'get', 'x'), 'x\ny\n');
    const list = await etcdctl(ours.endpoint, 'member', 'list');
    assert.match(list, /, peer, [^]*, ours, |, ours, [^]*, peer, /);
  });
});
