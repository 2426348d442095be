/**
 * The commands of docs/kubernetes.md, on three members that run from kubeadm's manifests, under a
 * kube-apiserver that takes writes throughout. Each step starts from the result of the one before.
 */

import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it, type TestContext } from 'node:test';
import { parse, stringify } from 'yaml';
import { networkSkipReason, SwitchedNetwork } from '../support/faults/switched-network.ts';
import { ApiLoad } from '../support/kubernetes/api-load.ts';
import { ApiServer, kubernetesSkipReason } from '../support/kubernetes/api-server.ts';
import { KubeadmNode, type PodSpec } from '../support/kubernetes/kubeadm-node.ts';
import { etcdLine, liveSkipReason, run } from '../support/processes.ts';
import { ROOT } from '../support/project.ts';
import { until } from '../support/until.ts';

const DATA_DIR = '/var/lib/etcd';
/** In the order in which kubeadm upgrades them. */
const STATIC_PODS = ['etcd', 'kube-apiserver', 'kube-controller-manager', 'kube-scheduler'];
const SYSTEM = '/api/v1/namespaces/kube-system';
const KUBEADM_CONFIG = `${SYSTEM}/configmaps/kubeadm-config`;

const BLOCKS = readFileSync(join(ROOT, 'docs/kubernetes.md'), 'utf8')
  .split(/^```.*\n/m)
  .filter((_, index) => index % 2 === 1);
const block = (text: string): string =>
  BLOCKS.find((each) => each.includes(text)) ?? assert.fail(`the page has no ${text}`);

/** The commands that need a kubelet or a container runtime. */
const WITHOUT_KUBELET = `
  crictl() { :; }
  kubectl() {
    case $3 in
      exec) shift 5; "$@" ;;
      logs) cat "/root/$4.log" ;;
      *) command kubectl "$@" ;;
    esac
  }`;

interface EtcdSettings {
  readonly etcd: { readonly local: object };
}

const skip = [kubernetesSkipReason(), liveSkipReason('etcd'), networkSkipReason()].find(Boolean);

describe("three members from kubeadm's manifests", { skip: skip ?? false }, () => {
  let network: SwitchedNetwork | undefined;
  let nodes: KubeadmNode[] = [];
  let server: ApiServer | undefined;
  let load: ApiLoad;

  before(async () => {
    network = new SwitchedNetwork(3);
    nodes = network.places.map((place, n) => new KubeadmNode(`node-${n}`, place));
    const image = { imageRepository: 'registry.k8s.io', imageTag: `${etcdLine()}.0-0` };
    for (const node of nodes) await node.init(nodes, image);
    for (const node of nodes) await node.start();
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

  it('a dry run, then the new manifest, on each node -> etcd-ts takes over, in a trial', async (t) => {
    for (const node of nodes) {
      await type(node, block('startupProbe: {'));
      const [report] = await Promise.all([type(node, block('dry-run')), runDryRunPod(node)]);
      assert.match(report, /matches the WAL[^]*and stays there/);
      await type(node, block('cp /root/etcd-ts.yaml'));
      await restart(node, 'etcd-ts');
    }
    assert.match(await type(first(), block('endpoint status')), /3\.7\.5/);
    await assertTrial();
    await verify(t);
  });

  it('kubeadm upgrade writes the manifest again -> the trial continues', async (t) => {
    const node = first();
    await prepareUpgrade(node);
    const stored = await api<{ data: { ClusterConfiguration: string } }>('GET', KUBEADM_CONFIG);
    // As for a new release of Kubernetes, every manifest changes.
    const upgraded = stored.data.ClusterConfiguration.replaceAll(
      'registry.k8s.io',
      'new.example.com',
    );
    const configuration = parse(upgraded) as EtcdSettings;
    const added = parse(block('extraEnvs').replace('3.5', etcdLine())) as EtcdSettings;
    Object.assign(configuration.etcd.local, added.etcd.local);
    stored.data.ClusterConfiguration = stringify(configuration);
    await api('PUT', KUBEADM_CONFIG, stored);

    const before = STATIC_PODS.map((name) => [name, node.manifestOf(name)] as const);
    const kubelet = async (): Promise<void> => {
      for (const [name, previous] of before) {
        await until(`a new ${name}`, () => (node.manifestOf(name) ?? previous) !== previous);
        if (name === 'etcd') await restart(node, 'etcd-ts');
        await mirror(node, name);
      }
    };
    const upgrade = 'kubeadm upgrade node phase control-plane --certificate-renewal=false';
    await Promise.all([type(node, `${upgrade} --kubeconfig="$KUBECONFIG"`), kubelet()]);
    assert.match(node.manifest, /--feature-gates=InitialCorruptCheck=true/);
    await assertTrial();
    await verify(t);
  });

  it('an upgrade is rolled back as kubeadm does it -> the member keeps its data', async (t) => {
    const node = first();
    const previous = node.manifest;
    // kubeadm creates this directory, and runs `cp -r` both ways while the member is running.
    const backup = node.path('/etc/kubernetes/tmp/kubeadm-backup-etcd');
    mkdirSync(backup, { recursive: true });
    await copy(node.path(DATA_DIR), backup);

    await type(node, `image=\${image%0}1\n${block('crictl pull')}`);
    assert.match(node.manifest, /etcd:3\.7\.5-1/);
    await restart(node, 'etcd-ts');

    await copy(backup, node.path(DATA_DIR));
    // The target exists, so the copy lands next to `member` and replaces nothing.
    assert.deepEqual(readdirSync(node.path(DATA_DIR)).sort(), ['kubeadm-backup-etcd', 'member']);
    node.manifest = previous;
    await restart(node, 'etcd-ts');
    await verify(t);
  });

  it('the trial ends -> the version rises', async (t) => {
    for (const node of nodes) {
      await type(node, block('$patch: delete'));
      await restart(node, 'etcd-ts');
    }
    await untilStorageVersion('3.7');
    await verify(t);
  });

  it('the way back, with and without an export at the stop -> etcd takes over', async (t) => {
    await type(first(), block('downgrade'));
    for (const node of nodes) {
      await type(node, `KUBECONFIG=/dev/null\n${block('initContainers')}`);
      await restart(node, 'etcd', node === nodes.at(-1) ? 'SIGTERM' : 'SIGKILL');
    }
    // The init container runs again when its node reboots.
    await restart(first(), 'etcd', 'SIGKILL');
    await type(first(), block('cp /root/etcd.yaml'));
    assert.doesNotMatch(first().manifest, /etcd-ts/);
    await restart(first(), 'etcd');
    await load.stop();
    await verify(t);
  });

  /** Runs commands of the page after its definitions. */
  function type(node: KubeadmNode, commands: string): Promise<string> {
    const own = `node=${node.name} old=${etcdLine()}`;
    const script = [WITHOUT_KUBELET, block('in_pod() {'), own, commands].join('\n');
    return node.shell(script, server?.env ?? {});
  }

  async function api<T>(method: string, path: string, body?: unknown): Promise<T> {
    const response = await server?.request(method, path, body);
    assert.ok(response !== undefined && response.status < 300, response?.body);
    return JSON.parse(response.body) as T;
  }

  /** Does the kubelet's part for the pod that the page creates. */
  async function runDryRunPod(node: KubeadmNode): Promise<void> {
    const path = `${SYSTEM}/pods/etcd-dry-run`;
    await until('the pod', async () => (await server?.request('GET', path))?.status === 200);
    const pod = await api<{ spec: PodSpec & { nodeName: string } }>('GET', path);
    assert.equal(pod.spec.nodeName, node.name);
    const { code, stdout, stderr } = await node.runContainer(pod.spec, pod.spec.containers[0]);
    writeFileSync(node.path('/root/etcd-dry-run.log'), stdout);
    const containerStatuses = [{ name: 'etcd', state: { terminated: { exitCode: code } } }];
    await api('PUT', `${path}/status`, {
      ...pod,
      status: { phase: 'Succeeded', containerStatuses },
    });
    assert.equal(code, 0, stdout + stderr);
  }

  /** Creates what `kubeadm upgrade` expects of a node beside etcd. */
  async function prepareUpgrade(node: KubeadmNode): Promise<void> {
    await node.phase('certs', 'ca');
    await node.phase('kubeconfig', 'kubelet');
    await node.phase('control-plane', 'all');
    const annotations = { 'kubeadm.alpha.kubernetes.io/cri-socket': 'unix:///run/none.sock' };
    await api('POST', '/api/v1/nodes', { metadata: { name: node.name, annotations } });
    const config = `--config=${node.path('/kubeadm.yaml')} --kubeconfig="$KUBECONFIG"`;
    await type(node, `kubeadm init phase upload-config all ${config}`);
    for (const name of STATIC_PODS) {
      await api('POST', `${SYSTEM}/pods`, node.mirrorPod(name));
      await mirror(node, name);
    }
  }

  async function mirror(node: KubeadmNode, component: string): Promise<void> {
    const pod = node.mirrorPod(component);
    await api('PUT', `${SYSTEM}/pods/${pod.metadata.name}/status`, pod);
  }

  async function assertTrial(): Promise<void> {
    for (const node of nodes) {
      assert.match(node.manifest, /ETCD_MAX_CLUSTER_VERSION/);
      assert.match(await node.request('/metrics'), /^etcd_ts_rollback_db_size_bytes/m);
      assert.ok((await node.request('/version')).includes(`"etcdcluster":"${etcdLine()}.0"`));
    }
  }

  function first(): KubeadmNode {
    return nodes[0] ?? assert.fail('there are no nodes');
  }

  /** Restarts a member, and checks that it has the same keys as the others. */
  async function restart(
    node: KubeadmNode,
    runs: 'etcd' | 'etcd-ts',
    signal?: 'SIGTERM' | 'SIGKILL',
  ) {
    await node.restart(signal);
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
