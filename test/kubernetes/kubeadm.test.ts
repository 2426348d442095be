/**
 * The procedures of docs/kubernetes.md, on three members that run from kubeadm's manifests, under a
 * kube-apiserver that takes writes throughout. Each step starts from the result of the one before.
 */
import assert from 'node:assert/strict';
import { mkdirSync, readdirSync } from 'node:fs';
import { after, before, describe, it, type TestContext } from 'node:test';
import { networkSkipReason, SwitchedNetwork } from '../support/faults/switched-network.ts';
import { ApiLoad } from '../support/kubernetes/api-load.ts';
import { ApiServer, kubernetesSkipReason } from '../support/kubernetes/api-server.ts';
import { ETCD_TS_REPOSITORY, KubeadmNode } from '../support/kubernetes/kubeadm-node.ts';
import { etcdLine, liveSkipReason, run } from '../support/processes.ts';
import { until } from '../support/until.ts';

const ETCD_TS_IMAGE = { imageRepository: ETCD_TS_REPOSITORY, imageTag: '3.7.1-0' };
const DATA_DIR = '/var/lib/etcd';

const skip = [kubernetesSkipReason(), liveSkipReason('etcd'), networkSkipReason()].find(Boolean);

describe("three members from kubeadm's manifests", { skip: skip ?? false }, () => {
  let network: SwitchedNetwork | undefined;
  let nodes: KubeadmNode[] = [];
  let server: ApiServer | undefined;
  let load: ApiLoad;
  const etcdManifests = new Map<KubeadmNode, string>();

  before(async () => {
    network = new SwitchedNetwork(3);
    nodes = network.places.map((place, n) => new KubeadmNode(`node-${n}`, place));
    const image = { imageRepository: 'registry.k8s.io', imageTag: `${etcdLine()}.0-0` };
    for (const node of nodes) {
      await node.init(nodes, image);
      etcdManifests.set(node, node.manifest);
    }
    for (const node of nodes) node.start();
    for (const node of nodes) await node.untilReady();
    // kubeadm gives each API server its local member only. With all three, this one stands for
    // the API servers behind a load balancer, and its watch has to move between members.
    const flags = [
      `--etcd-servers=${nodes.map((node) => node.clientUrl).join()}`,
      ...first().apiServerFlags,
      ...ApiLoad.API_SERVER_FLAGS,
    ];
    server = await ApiServer.start({ flags, place: first().place });
    load = new ApiLoad(server);
    await load.untilProgress();
  });

  after(async () => {
    // The writers end with the API server, if a failure has left them running.
    await server?.dispose();
    for (const node of nodes) await node.dispose();
    network?.dispose();
  });

  it('the image is changed, one node at a time -> etcd-ts takes over, nothing is lost', async (t) => {
    const { imageRepository, imageTag } = ETCD_TS_IMAGE;
    for (const node of nodes) {
      const image = `image: ${imageRepository}/etcd:${imageTag}`;
      await apply(node, node.manifest.replace(/image: .*/, image), 'etcd-ts');
    }
    await untilStorageVersion('3.7');
    await verify(t);
  });

  it('an upgrade is rolled back as kubeadm does it -> the member keeps its data', async (t) => {
    const node = first();
    const previous = node.manifest;
    // kubeadm creates this directory, and runs `cp -r` both ways while the member is running.
    const backup = node.path('/etc/kubernetes/tmp/kubeadm-backup-etcd');
    mkdirSync(backup, { recursive: true });
    await copy(node.path(DATA_DIR), backup);

    await node.generateManifest(nodes, { ...ETCD_TS_IMAGE, imageTag: '3.7.1-1' });
    assert.match(node.manifest, /--feature-gates=InitialCorruptCheck=true/);
    await apply(node, node.manifest, 'etcd-ts');

    await copy(backup, node.path(DATA_DIR));
    // The target exists, so the copy lands next to `member` and replaces nothing.
    assert.deepEqual(readdirSync(node.path(DATA_DIR)).sort(), ['kubeadm-backup-etcd', 'member']);
    await apply(node, previous, 'etcd-ts');
    await verify(t);
  });

  it('a downgrade, then the old manifests -> etcd takes over, nothing is lost', async (t) => {
    for (const version of ['3.6', '3.5'].filter((line) => line >= etcdLine())) {
      // The etcdctl of 3.5 has no `downgrade`.
      await first().request('/v3/maintenance/downgrade', { action: 'ENABLE', version });
      await untilStorageVersion(version);
    }
    for (const [node, manifest] of etcdManifests) await apply(node, manifest, 'etcd');
    await load.stop();
    await verify(t);
  });

  function first(): KubeadmNode {
    return nodes[0] ?? assert.fail('there are no nodes');
  }

  /** Restarts a member with `manifest`, and checks that it has the same keys as the others. */
  async function apply(node: KubeadmNode, manifest: string, runs: 'etcd' | 'etcd-ts') {
    node.manifest = manifest;
    await node.restart();
    assert.equal(/^etcd_ts_/m.test(await node.request('/metrics')) ? 'etcd-ts' : 'etcd', runs);
    const revision = await load.untilProgress();
    const hashes = await Promise.all(nodes.map((member) => hashAt(member, revision)));
    assert.equal(new Set(hashes).size, 1, `hashes at revision ${revision}: ${hashes.join()}`);
  }

  async function untilStorageVersion(line: string): Promise<void> {
    for (const node of nodes) {
      await until(`${node.name} has storage version ${line}`, async () =>
        (await node.request('/version')).includes(`"storage":"${line}.0"`),
      );
    }
  }

  async function verify(t: TestContext): Promise<void> {
    await load.verify();
    t.diagnostic(`so far ${load.acknowledged.length} writes, and ${load.failed.length} failed`);
    t.diagnostic(`the watch was resumed ${load.watchResumptions} times`);
    for (const error of new Set(load.failed)) t.diagnostic(error);
  }
});

async function hashAt(node: KubeadmNode, revision: number): Promise<number> {
  // After a linearizable read, the member has applied the revision.
  await node.request('/v3/kv/range', { key: btoa('any') });
  const response = await node.request('/v3/maintenance/hashkv', { revision });
  return (JSON.parse(response) as { hash?: number }).hash ?? assert.fail(response);
}

async function copy(from: string, to: string): Promise<void> {
  const { code, stderr } = await run('cp', ['-r', from, to], { timeoutMs: 60_000 });
  assert.equal(code, 0, stderr);
}
