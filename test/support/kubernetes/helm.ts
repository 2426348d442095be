/** Runs helm and kubectl against a test's API server, in a namespace that enforces `restricted`. */

import assert from 'node:assert/strict';
import { dirname, join } from 'node:path';
import { type RunResult, run } from '../processes.ts';
import { ROOT } from '../project.ts';
import type { ApiServer } from './api-server.ts';
import type { PodSpec } from './pod.ts';

export const CHART = join(ROOT, 'contrib/helm/etcd-ts');
export const NAMESPACE = 'store';
const COMMAND_MS_MAX = 180_000;

interface Job {
  readonly metadata: { readonly name: string };
  readonly spec: { readonly template: { readonly spec: PodSpec } };
  readonly status: { readonly succeeded?: number };
}

const JOBS = `/apis/batch/v1/namespaces/${NAMESPACE}/jobs`;

/** The Jobs of a release that have not succeeded. */
export async function pendingJobs(api: ApiServer, release: string): Promise<Job[]> {
  const { body } = await api.request(
    'GET',
    `${JOBS}?labelSelector=app.kubernetes.io/instance=${release}`,
  );
  return (JSON.parse(body) as { items: Job[] }).items.filter(
    ({ status }) => status.succeeded === undefined,
  );
}

/** Reports what the Job controller would. */
export async function markSucceeded(api: ApiServer, job: Job): Promise<void> {
  const path = `${JOBS}/${job.metadata.name}/status`;
  const { status, body } = await api.request('PUT', path, { ...job, status: { succeeded: 1 } });
  assert.equal(status, 200, body);
}

/** Creates the object of a pod, with the status that a kubelet would report. */
export async function addReadyPod(api: ApiServer, name: string, labels = {}): Promise<void> {
  const pods = `/api/v1/namespaces/${NAMESPACE}/pods`;
  const securityContext = {
    runAsNonRoot: true,
    allowPrivilegeEscalation: false,
    capabilities: { drop: ['ALL'] },
    seccompProfile: { type: 'RuntimeDefault' },
  };
  const spec = { containers: [{ name: 'etcd', image: 'etcd-ts', securityContext }] };
  const { body } = await api.request('POST', pods, { metadata: { name, labels }, spec });
  const pod = JSON.parse(body);
  pod.status.containerStatuses = [{ name: 'etcd', ready: true }];
  pod.status.conditions = [{ type: 'Ready', status: 'True' }];
  const updated = await api.request('PUT', `${pods}/${name}/status`, pod);
  assert.equal(updated.status, 200, updated.body);
}

export class Tools {
  readonly #env: Record<string, string>;

  constructor(api: ApiServer) {
    const home = dirname(api.kubeconfig);
    this.#env = { ...api.env, HELM_CACHE_HOME: home, HELM_CONFIG_HOME: home, HELM_DATA_HOME: home };
  }

  static async open(api: ApiServer): Promise<Tools> {
    const labels = { 'pod-security.kubernetes.io/enforce': 'restricted' };
    const metadata = { name: NAMESPACE, labels };
    const { status, body } = await api.request('POST', '/api/v1/namespaces', { metadata });
    assert.equal(status, 201, body);
    return new Tools(api);
  }

  /** Never rejects for an exit status. `input` is the command's stdin, as JSON unless it is text. */
  try(
    program: 'helm' | 'kubectl',
    args: readonly string[],
    input: unknown = '',
  ): Promise<RunResult> {
    return run(program, [`--namespace=${NAMESPACE}`, ...args], {
      env: this.#env,
      input: typeof input === 'string' ? input : JSON.stringify(input),
      timeoutMs: COMMAND_MS_MAX,
    });
  }

  /** The output of a command that must succeed. */
  async run(...command: Parameters<Tools['try']>): Promise<string> {
    const { code, stdout, stderr } = await this.try(...command);
    assert.equal(code, 0, `${command[0]} ${command[1].join(' ')}: ${stderr}`);
    return stdout;
  }
}
