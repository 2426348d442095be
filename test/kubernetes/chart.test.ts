/** What the Helm chart renders, as helm and a real kube-apiserver judge it. */

import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { parse, parseAllDocuments } from 'yaml';
import { readLimits } from '../../src/member/config/limits-file.ts';
import { load } from '../support/config-sources.ts';
import { ApiServer, kubernetesSkipReason } from '../support/kubernetes/api-server.ts';
import {
  addReadyPod,
  CHART,
  markSucceeded,
  NAMESPACE,
  pendingJobs,
  Tools,
} from '../support/kubernetes/helm.ts';
import type { PodSpec } from '../support/kubernetes/pod.ts';
import { OWN, SERVED } from '../support/metrics/expected-metrics.ts';
import { MemberProcess } from '../support/processes.ts';
import { ROOT } from '../support/project.ts';

const AUTH = { enabled: true, secretName: 'root' };
const RECIPIENT = `age1${'q'.repeat(58)}`;
const MONITORING = { serviceMonitor: true, rules: true, labels: { release: 'prometheus' } };

const VARIANTS: Record<string, object> = {
  defaults: {},
  'one member without TLS': { replicas: 1, tls: { source: 'none' }, podAntiAffinity: 'preferred' },
  'five members with an own Secret': { replicas: 5, tls: { source: 'secret', secretName: 'own' } },
  'cert-manager': { tls: { source: 'cert-manager', issuerRef: { name: 'ca', kind: 'Issuer' } } },
  'a restore': {
    replicas: 1,
    tls: { source: 'none' },
    restore: { url: 's3://b/p', toRevision: 12_345_678, ageIdentitySecret: 'age' },
  },
  'all options': {
    bootstrap: true,
    fullnameOverride: 'x'.repeat(50),
    tls: { source: 'secret', secretName: 'own' },
    auth: AUTH,
    console: { enabled: true },
    backup: { url: 's3://b/p?region=x&endpoint=https://s3', ageRecipients: [RECIPIENT] },
    monitoring: MONITORING,
    image: { tag: '1.0', pullSecrets: [{ name: 'registry' }] },
    persistence: { storageClassName: 'ssd' },
    networkPolicy: { clients: [{ podSelector: { matchLabels: { app: 'patroni' } } }] },
    podSecurityContext: { runAsUser: null, runAsGroup: null, fsGroup: null },
    serviceAccount: { annotations: { role: 'backup' } },
    nodeSelector: { disk: 'ssd' },
    tolerations: [{ key: 'dedicated', operator: 'Exists' }],
    priorityClassName: 'system-cluster-critical',
    podAnnotations: { note: 'true' },
    extraArgs: ['--auto-compaction-retention=1h'],
    extraEnv: [
      { name: 'ETCD_INITIAL_CLUSTER_STATE', value: 'existing' },
      { name: 'AWS_CA_BUNDLE', value: '/ca/ca.crt' },
    ],
    extraVolumes: [{ name: 'ca', configMap: { name: 'ca' } }],
    extraVolumeMounts: [{ name: 'ca', mountPath: '/ca' }],
  },
};

interface Resource {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: { readonly name: string };
  readonly data: Record<string, string>;
  readonly spec: {
    readonly template: { readonly metadata: object; readonly spec: PodSpec };
    readonly groups: readonly { readonly rules: readonly { readonly expr: string }[] }[];
  };
}

describe('the Helm chart', { skip: kubernetesSkipReason() }, () => {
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

  const TEMPLATE = ['template', 'db', CHART, '--values=-'];
  async function render(values: object): Promise<Resource[]> {
    const text = await tools.run('helm', TEMPLATE, values);
    return parseAllDocuments(text).map((document) => document.toJS() as Resource);
  }
  const find = (resources: readonly Resource[], wanted: string): Resource =>
    resources.find(({ kind }) => kind === wanted) ?? assert.fail(`no ${wanted}`);

  /** Pod Security admission rejects pods, and only warns of a StatefulSet. */
  function createPod({ metadata, spec }: Resource['spec']['template']) {
    const claim = { name: 'data', persistentVolumeClaim: { claimName: 'data' } };
    return api.request('POST', `/api/v1/namespaces/${NAMESPACE}/pods?dryRun=All`, {
      metadata: { ...metadata, name: 'db-0' },
      spec: { ...spec, volumes: [...(spec.volumes ?? []), claim] },
    });
  }

  it('passes helm lint, and has the version of the package', async () => {
    await tools.run('helm', ['lint', '--strict', CHART]);
    const { version } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as {
      version: string;
    };
    const chart = parse(readFileSync(join(CHART, 'Chart.yaml'), 'utf8')) as { appVersion: string };
    assert.equal(chart.appVersion, version);
  });

  for (const [name, values] of Object.entries(VARIANTS)) {
    it(`${name} -> accepted under the restricted level, with flags that the server accepts`, async () => {
      const resources = await render(values);
      // The schemas of cert-manager and the Prometheus Operator are not installed.
      const items = resources.filter(({ apiVersion }) => !/cert-manager|coreos/.test(apiVersion));
      const list = { apiVersion: 'v1', kind: 'List', items };
      await tools.run('kubectl', ['create', '--dry-run=server', '--validate=strict', '-f-'], list);
      const { template } = find(resources, 'StatefulSet').spec;
      const { status, body } = await createPod(template);
      assert.equal(status, 201, body);
      const { command, env = [] } = template.spec.containers[0];
      const [, ...argv] = command;
      await load({
        argv: argv.map((flag) => flag.replaceAll('$(POD_NAME)', 'db-0')),
        env: {
          ...find(resources, 'ConfigMap').data,
          ...Object.fromEntries(env.map(({ name, value = '' }) => [name, value])),
        },
      });
    });
  }

  it('helm template -> a bootstrap Job only on request, with a pod that is accepted', async () => {
    const values = { tls: { source: 'secret', secretName: 'own' } };
    assert.ok((await render(values)).every(({ kind }) => kind !== 'Job'));
    const { template } = find(await render({ ...values, bootstrap: true }), 'Job').spec;
    const { status, body } = await createPod(template);
    assert.equal(status, 201, body);
  });

  it('confirmEmpty -> only then does the Job skip the check of the backup', async () => {
    for (const confirmEmpty of [false, true]) {
      const items = await render({ bootstrap: true, tls: { source: 'none' }, confirmEmpty });
      const { command } = find(items, 'Job').spec.template.spec.containers[0];
      assert.equal(command.includes('--confirm-empty'), confirmEmpty);
    }
  });

  it('helm template and kubectl apply -> a new Job only if its pod is corrected', async () => {
    const apply = async (repository: string): Promise<number> => {
      const items = await render({
        bootstrap: true,
        fullnameOverride: 'n'.repeat(50),
        tls: { source: 'none' },
        image: { repository },
      });
      await tools.run('kubectl', ['apply', '-f-'], { apiVersion: 'v1', kind: 'List', items });
      return (await pendingJobs(api, 'db')).length;
    };
    assert.deepEqual([await apply('wrong'), await apply('right'), await apply('right')], [1, 2, 2]);
  });

  it('sets --auto-reclaim-space alongside periodic compaction, unless ETCD_AUTO_RECLAIM_SPACE is set', async () => {
    const flags = async (name: string, value: string) => {
      const resources = await render({ tls: { source: 'none' }, extraEnv: [{ name, value }] });
      const { command } = find(resources, 'StatefulSet').spec.template.spec.containers[0];
      return command.filter((flag) => /reclaim|compaction/.test(flag));
    };
    const periodic = '--auto-compaction-retention=1h';
    assert.deepEqual(await flags('ETCD_AUTO_RECLAIM_RETENTION', '1m'), [
      periodic,
      '--auto-reclaim-space',
    ]);
    assert.deepEqual(await flags('ETCD_AUTO_RECLAIM_SPACE', 'false'), [periodic]);
  });

  it('sets --console-access, unless ETCD_CONSOLE_ACCESS is set', async () => {
    const flags = async (extraEnv: readonly object[]) => {
      const values = { tls: { source: 'none' }, auth: AUTH, console: { enabled: true }, extraEnv };
      const { containers } = find(await render(values), 'StatefulSet').spec.template.spec;
      return containers[0].command.filter((flag) => flag.startsWith('--console-access'));
    };
    assert.deepEqual(await flags([]), ['--console-access=login']);
    assert.deepEqual(await flags([{ name: 'ETCD_CONSOLE_ACCESS', value: 'read-only' }]), []);
  });

  it('limits -> a mounted file with those rules, and the same pods, so that none restarts', async () => {
    const name = `a <long> "name" # ${'of a team '.repeat(12)}`;
    const limits = [
      { name, prefix: '/r/', 'max-bytes': '0.5GiB', 'max-keys': 12_345_678, mode: 'report' },
      { name: 'each', user: '*', 'logins-per-second': 0.25 },
    ];
    const rulesOf = (resources: readonly Resource[]) => {
      const { containers, volumes = [] } = find(resources, 'StatefulSet').spec.template.spec;
      const [{ command, volumeMounts = [] }] = containers;
      const path = command.find((flag) => flag.startsWith('--limits-file='))?.split('=')[1] ?? '';
      const mount = volumeMounts.find(({ mountPath }) => mountPath === dirname(path));
      const source = volumes.find((one) => one.name === mount?.name)?.configMap?.name;
      const data = resources.find(({ metadata }) => metadata.name === source)?.data;
      return readLimits(Buffer.from(data?.[basename(path)] ?? ''));
    };
    const without = await render({ tls: { source: 'none' } });
    const limited = await render({ tls: { source: 'none' }, limits });
    assert.deepEqual(find(limited, 'StatefulSet'), find(without, 'StatefulSet'));
    assert.deepEqual(await rulesOf(without), []);
    assert.deepEqual(
      (await rulesOf(limited)).map((rule) => [rule.name, rule.user, rule.max, rule.perSecond]),
      [
        [name, undefined, { bytes: 2 ** 29, keys: 12_345_678 }, {}],
        ['each', '*', {}, { logins: 0.25 }],
      ],
    );
  });

  it('limits with which a member would not start -> rejected with the reason', async () => {
    const rate = { name: 'r', 'requests-per-second': 1 };
    for (const [limits, reason] of [
      [[{ ...rate, 'max-byte': 1 }], /max-byte/],
      [[{ ...rate, prefix: '/app/*' }], /prefix/],
      [[{ ...rate, 'bytes-per-second': '500m' }], /bytes-per-second/],
      [[{ ...rate, 'bytes-per-second': '10.000' }], /ambiguous/],
      [[{ ...rate, 'max-leases': 0 }], /max-leases/],
      [[rate, rate], /two rules/],
      [[{ name: 'r', prefix: '/r/' }], /no rate or maximum/],
      [[{ name: 'r', 'max-keys': 1 }], /needs a prefix/],
      [[{ name: 'r', prefix: '/r/', user: '*', 'max-keys': 1 }], /all callers/],
      [[{ name: 'r', prefix: '/r/', 'max-leases': 1 }], /without a prefix/],
      [[{ name: 'r', 'applies-to': 'reads', 'max-leases': 1 }], /applies-to/],
    ] as const) {
      await assert.rejects(readLimits(Buffer.from(JSON.stringify({ limits }))));
      const { code, stderr } = await tools.try('helm', TEMPLATE, {
        tls: { source: 'none' },
        limits,
      });
      assert.equal(code, 1, JSON.stringify(limits));
      assert.match(stderr, reason);
    }
  });

  it('readiness, by which the guards count pods, excludes no check but space', async () => {
    const [{ readinessProbe }] = find(await render({}), 'StatefulSet').spec.template.spec
      .containers;
    assert.equal(readinessProbe.httpGet.path, '/readyz?exclude=space');
  });

  it('a pod that may run as root -> rejected, so the level is enforced', async () => {
    const values = { tls: { source: 'none' }, podSecurityContext: { runAsNonRoot: false } };
    const { status, body } = await createPod(
      find(await render(values), 'StatefulSet').spec.template,
    );
    assert.equal(status, 403);
    assert.match(body, /violates PodSecurity/);
  });

  it('alert rules -> every metric exists, and is limited to the release', async () => {
    const resources = await render({ tls: { source: 'none' }, monitoring: MONITORING });
    const { groups } = find(resources, 'PrometheusRule').spec;
    const scope = `{job="db-etcd-ts-headless",namespace="${NAMESPACE}"`;
    for (const { expr } of groups.flatMap(({ rules }) => rules)) {
      const metrics = [...expr.matchAll(/\b(?:up\b|(?:etcd|nodejs)_\w+)/g)];
      assert.ok(metrics.length > 0 && !expr.includes('}{'), expr);
      for (const { 0: metric, index } of metrics) {
        assert.ok(expr.startsWith(metric + scope, index), expr);
        // Those of etcd-ts are checked in alert-rules.test.ts.
        assert.ok(/^(up$|etcd_ts_)/.test(metric) || metric in SERVED || metric in OWN, metric);
      }
    }
  });

  it('values that cannot work -> rejected with the reason', async () => {
    for (const [values, reason] of [
      [{ replicas: 2 }, /replicas/],
      [{ replicaCount: 3 }, /replicaCount/],
      [{ backup: { url: '/backups' } }, /backup.url/],
      [{ tls: { source: 'secret' } }, /requires tls.secretName/],
      [{ tls: { secretName: 'own' } }, /requires tls.source=secret/],
      [{ auth: { secretName: 'root' } }, /must be set together/],
      [{ console: { enabled: true } }, /requires auth.enabled/],
      [{ restore: { url: 's3://b' } }, /requires replicas=1/],
      [{ extraArgs: ['--force-new-cluster'] }, /a cluster of its own/],
      [{ limits: [{ name: 'r', 'max-leases': 1 }], extraArgs: ['--limits-file=/f'] }, /not both/],
    ] as const) {
      const { code, stderr } = await tools.try('helm', TEMPLATE, {
        tls: { source: 'none' },
        ...values,
      });
      assert.equal(code, 1, JSON.stringify(values));
      assert.match(stderr, reason);
    }
  });

  describe('a change of a release', () => {
    const CORE = `/api/v1/namespaces/${NAMESPACE}`;

    /** Helm's error, or '' if it has installed or upgraded the release. */
    async function deploy(release: string, ...settings: string[]): Promise<string> {
      const flags = ['tls.source=none', ...settings].map((setting) => `--set=${setting}`);
      const result = await tools.try('helm', ['upgrade', '--install', release, CHART, ...flags]);
      return result.code === 0 ? '' : result.stderr;
    }

    async function addClaim(pod: string): Promise<void> {
      const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
      const claim = { metadata: { name: `data-${pod}` }, spec };
      const { status, body } = await api.request('POST', `${CORE}/persistentvolumeclaims`, claim);
      assert.equal(status, 201, body);
    }

    it('that would lose the quorum -> rejected', async () => {
      assert.equal(await deploy('etcd-a'), '');
      await addReadyPod(api, 'etcd-a-1');
      assert.equal(await deploy('etcd-a', 'logLevel=warn'), '');
      await addReadyPod(api, 'etcd-a-2');
      assert.match(await deploy('etcd-a'), /only 2 of 3 members are ready.*confirmRevision=3/);
      assert.match(await deploy('etcd-a', 'replicas=1', 'confirmRevision=3'), /still a member/);
      assert.equal(await deploy('etcd-a', 'confirmRevision=3'), '');
      assert.match(await deploy('etcd-a', 'fullnameOverride=b'), /would start an empty cluster/);
    });

    it('reruns the bootstrap Job and may change the peer URLs only until the bootstrap has succeeded', async () => {
      assert.equal(await deploy('etcd-f', 'clusterDomain=wrong'), '');
      await addClaim('etcd-f-0');
      assert.equal(await deploy('etcd-f'), '');
      const job = (await pendingJobs(api, 'etcd-f')).find(({ metadata }) =>
        metadata.name.endsWith('-2'),
      );
      await markSucceeded(api, job ?? assert.fail('no Job'));
      assert.match(await deploy('etcd-f', 'clusterDomain=x'), /peer URLs .* cannot be changed/);
      for (const revision of [3, 4]) {
        assert.equal(await deploy('etcd-f'), '');
        assert.deepEqual(await pendingJobs(api, 'etcd-f'), [], `revision ${revision}`);
      }
    });

    const TYPO = 'tolerations[0].operator=Exits';
    const jobNames = async (release: string): Promise<string[]> =>
      (await pendingJobs(api, release)).map(({ metadata }) => metadata.name);

    it('creates the bootstrap Job that an earlier revision failed to create, but not a deleted Job', async () => {
      for (const job of ['etcd-h-init-2', 'etcd-h-init-4']) {
        assert.match(await deploy('etcd-h', TYPO), /Exits/);
        assert.equal(await deploy('etcd-h'), '');
        assert.deepEqual(await jobNames('etcd-h'), [job]);
      }
      await tools.run('kubectl', ['delete', 'job', 'etcd-h-init-4']);
      assert.match(await deploy('etcd-h', 'networkPolicy.clients[0].ipBlock.cidr=typo'), /typo/);
      assert.equal(await deploy('etcd-h'), '');
      assert.deepEqual(await jobNames('etcd-h'), []);
    });

    it('after a failed install whose pods have run, without its Job -> does not bootstrap', async () => {
      assert.match(await deploy('etcd-i', TYPO), /Exits/);
      await addReadyPod(api, 'etcd-i-0');
      assert.equal(await deploy('etcd-i'), '');
      assert.deepEqual(await jobNames('etcd-i'), []);
    });

    it('that would start the volumes of another cluster -> rejected', async () => {
      assert.equal(await deploy('etcd-b', 'replicas=1'), '');
      await addClaim('etcd-b-1');
      await tools.run('helm', ['uninstall', 'etcd-b']);
      assert.match(await deploy('etcd-b', 'replicas=1'), /belongs to a larger cluster/);
      assert.match(await deploy('etcd-b', 'clusterDomain=x'), /peer URLs .* cannot be changed/);
      assert.equal(await deploy('etcd-b', 'clusterDomain=x', 'confirmRevision=1'), '');
    });

    it('that would skip a restore or ignore its target -> rejected', async () => {
      const restore = (revision: number) =>
        deploy('etcd-c', 'replicas=1', 'restore.url=s3://b', `restore.toRevision=${revision}`);
      assert.equal(await restore(1), '');
      assert.deepEqual(await pendingJobs(api, 'etcd-c'), []);
      await addClaim('etcd-c-0');
      assert.equal(await restore(2), '');
      assert.match(await deploy('etcd-c'), /its restore would be abandoned/);
      await addReadyPod(api, 'etcd-c-0');
      assert.match(await restore(3), /the restore has completed/);
      assert.equal(await restore(2), '');
      assert.equal(await deploy('etcd-c'), '');
    });

    it('to larger volumes -> rejected, with a step that works', async () => {
      assert.equal(await deploy('etcd-e'), '');
      assert.match(await deploy('etcd-e', 'persistence.size=99Gi'), /delete statefulset etcd-e/);
      const path = `/apis/apps/v1/namespaces/${NAMESPACE}/statefulsets/etcd-e`;
      assert.equal((await api.request('DELETE', path)).status, 200);
      assert.equal(await deploy('etcd-e', 'persistence.size=99Gi'), '');
      assert.match((await api.request('GET', path)).body, /"storage": ?"99Gi"/);
    });

    it('to another client name -> replaces only that certificate', async () => {
      const certificates = async (name: string): Promise<X509Certificate[]> => {
        const settings = ['tls.source=generated', `tls.clientCommonName=${name}`];
        assert.equal(await deploy('etcd-d', ...settings), '');
        const read = async (suffix: string): Promise<X509Certificate> => {
          const { body } = await api.request('GET', `${CORE}/secrets/etcd-d-${suffix}`);
          return new X509Certificate(atob(JSON.parse(body).data['tls.crt'] as string));
        };
        return Promise.all(['ca', 'tls', 'client-tls'].map(read));
      };
      const [before, after] = [await certificates('one'), await certificates('two')];
      assert.deepEqual(
        after.map(({ fingerprint }, at) => fingerprint === before[at]?.fingerprint),
        [true, true, false],
      );
      assert.equal(after[2]?.subject, 'CN=two');
    });
  });
});
