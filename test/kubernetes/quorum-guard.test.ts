/** Which deletions of pods a real kube-apiserver admits under the chart's `quorumGuard`. */

import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { ApiServer, kubernetesSkipReason } from '../support/kubernetes/api-server.ts';
import { addReadyPod, CHART, NAMESPACE, Tools } from '../support/kubernetes/helm.ts';
import { MemberProcess } from '../support/processes.ts';
import { until } from '../support/until.ts';

const CONTROLLER = '--as=system:serviceaccount:kube-system:statefulset-controller';
const UNREADY = { conditions: [{ type: 'Ready', status: 'False' }] };

describe("the chart's quorum guard", { skip: kubernetesSkipReason() }, () => {
  let store: MemberProcess;
  let api: ApiServer;
  let tools: Tools;
  before(async () => {
    store = await MemberProcess.start({ kind: 'etcd-ts' });
    api = await ApiServer.start({ flags: [`--etcd-servers=http://${store.endpoint}`] });
    tools = await Tools.open(api);
  });
  after(async () => {
    await api.dispose();
    await store.dispose();
  });

  const render = (release: string, kubernetes: string, ...flags: string[]) =>
    tools.run('helm', ['template', release, CHART, `--kube-version=${kubernetes}`, ...flags]);

  /** With one ready pod for each of `revisions`. */
  async function install(release: string, guard: string, revisions: readonly string[]) {
    const objects = await render(release, '1.37.4', `--set=tls.source=none,quorumGuard=${guard}`);
    await tools.run('kubectl', ['apply', '--validate=false', '--filename=-'], objects);
    for (const [ordinal, revision] of revisions.entries()) {
      await addReadyPod(api, `${release}-${ordinal}`, {
        'app.kubernetes.io/name': 'etcd-ts',
        'app.kubernetes.io/instance': release,
        'controller-revision-hash': revision,
      });
    }
  }

  const patch = (object: string, status: object) =>
    tools.run('kubectl', [
      'patch',
      object,
      '--subresource=status',
      '--type=merge',
      `--patch=${JSON.stringify({ status })}`,
    ]);

  /** Waits for the verdict, since the API server reads the policy and the StatefulSet from a cache. */
  async function expectDeletion(pod: string, rejection: RegExp | 'admitted', ...flags: string[]) {
    const path = `/api/v1/namespaces/${NAMESPACE}/pods/${pod}?dryRun=All`;
    let error = '';
    await until(
      () => `the deletion of ${pod} is ${rejection}: ${error}`,
      async () => {
        const { code, stderr } = await tools.try('kubectl', ['delete', `--raw=${path}`, ...flags]);
        error = stderr;
        return rejection === 'admitted' ? code === 0 : rejection.test(stderr);
      },
    );
  }

  it('by default -> only from Kubernetes 1.37 on', async () => {
    const hasPolicy = async (kubernetes: string, ...flags: string[]) =>
      (await render('db', kubernetes, ...flags)).includes('ValidatingAdmissionPolicy');
    assert.equal(await hasPolicy('1.36.9'), false);
    assert.equal(await hasPolicy('1.37.0-gke.1'), true);
    assert.equal(await hasPolicy('1.37.0', '--set=quorumGuard=false'), false);
  });

  // Before the others, since it needs a time without any guard.
  it('a rollback to a revision without it, and a new upgrade -> it sees the present counts', async () => {
    const upgrade = (guard: boolean) =>
      tools.run('helm', [
        'upgrade',
        '--install',
        'etcd-b',
        CHART,
        `--set=tls.source=none,quorumGuard=${guard}`,
      ]);
    await upgrade(false);
    await upgrade(true);
    await addReadyPod(api, 'etcd-b-0', {
      'app.kubernetes.io/name': 'etcd-ts',
      'app.kubernetes.io/instance': 'etcd-b',
    });
    await patch('statefulset/etcd-b', { replicas: 3, readyReplicas: 2 });
    await expectDeletion('etcd-b-0', /would lose the quorum/);
    await tools.run('helm', ['rollback', 'etcd-b', '1']);
    await expectDeletion('etcd-b-0', 'admitted');

    await patch('statefulset/etcd-b', { readyReplicas: 3 });
    await upgrade(true);
    await expectDeletion('etcd-b-0', /waits until all pods are available/, CONTROLLER);
    await expectDeletion('etcd-b-0', 'admitted');
  });

  it('auto -> a rollout takes no second pod while the first is failing, and can be rolled back', async () => {
    await install('etcd-r', 'auto', ['old', 'old', 'new']);
    const count = (currentReplicas: number, readyReplicas: number, availableReplicas: number) =>
      patch('statefulset/etcd-r', {
        replicas: 3,
        currentRevision: 'old',
        currentReplicas,
        readyReplicas,
        availableReplicas,
      });

    await count(3, 3, 0);
    await expectDeletion('etcd-r-0', /waits until all pods are available/, CONTROLLER);
    await count(2, 3, 2);
    await expectDeletion('etcd-r-0', 'admitted', CONTROLLER);

    await count(2, 2, 2);
    for (const pod of ['pod/etcd-r-1', 'pod/etcd-r-2']) await patch(pod, UNREADY);
    await expectDeletion('etcd-r-0', /waits until all pods are available/, CONTROLLER);
    await expectDeletion('etcd-r-1', /keeps this unready pod/, CONTROLLER);
    await expectDeletion('etcd-r-2', 'admitted', CONTROLLER);
    for (const pod of ['etcd-r-0', 'etcd-r-1']) await expectDeletion(pod, 'admitted');

    // As the first step, the unready pod may go beside a quorum.
    await count(3, 2, 2);
    await expectDeletion('etcd-r-1', 'admitted', CONTROLLER);
    await count(3, 0, 0);
    await expectDeletion('etcd-r-1', /keeps this unready pod/, CONTROLLER);
    await patch('pod/etcd-r-1', { phase: 'Failed' });
    await expectDeletion('etcd-r-1', 'admitted', CONTROLLER);
  });

  // Last, since it deletes the namespace.
  it('true -> nobody can delete a ready pod that the quorum needs, except with its namespace', async () => {
    await install('etcd-g', 'true', ['old', 'old', 'old', 'old']);
    await patch('statefulset/etcd-g', { replicas: 3, readyReplicas: 2 });
    await expectDeletion('etcd-g-2', /would lose the quorum/);
    // Beyond `replicas`, as after scaling down.
    await expectDeletion('etcd-g-3', 'admitted');
    await patch('pod/etcd-g-1', UNREADY);
    await expectDeletion('etcd-g-1', 'admitted');
    await patch('statefulset/etcd-g', { readyReplicas: 3 });
    await expectDeletion('etcd-g-2', 'admitted');

    await patch('statefulset/etcd-g', { readyReplicas: 2 });
    await expectDeletion('etcd-g-2', /would lose the quorum/);
    await tools.run('kubectl', ['delete', 'namespace', NAMESPACE, '--wait=false']);
    await expectDeletion('etcd-g-2', 'admitted');
  });
});
