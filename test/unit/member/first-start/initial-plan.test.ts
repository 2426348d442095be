import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { RpcError } from '../../../../src/grpc/index.ts';
import { clusterId, memberId } from '../../../../src/member/cluster/ids.ts';
import type { ClusterMember } from '../../../../src/member/cluster/member.ts';
import type { MemberVersions } from '../../../../src/member/cluster/versions.ts';
import type { Config } from '../../../../src/member/config/config.ts';
import type { BootstrapPlan } from '../../../../src/member/data-dir/bootstrap.ts';
import type {
  FoundCluster,
  RemoteCluster,
} from '../../../../src/member/data-dir/remote-cluster.ts';
import {
  FirstStart,
  type FirstStartPorts,
} from '../../../../src/member/first-start/first-start.ts';
import type { Registration } from '../../../../src/member/first-start/initial-plan.ts';
import { DiscoveryError } from '../../../../src/server/discovery/errors.ts';
import { load } from '../../../support/config-sources.ts';
import { FakeNames } from '../../../support/fakes/fake-names.ts';
import { sceneOf } from '../../../support/server/first-start-scene.ts';

const [A, B, C] = ['http://10.0.0.1:2380', 'http://10.0.0.2:2380', 'http://10.0.0.3:2380'];
const CLUSTER = `a=${A},b=${B},c=${C}`;
const idOf = (url: string): bigint => memberId([url], 'etcd-cluster');

interface Answers {
  readonly cluster?: FoundCluster;
  readonly versions?: Partial<MemberVersions>;
}

/** Responses by peer URL. A member without one is unreachable. */
class FakeRemote implements RemoteCluster {
  readonly asked: string[] = [];
  readonly #answers: Readonly<Record<string, Answers>>;

  constructor(answers: Readonly<Record<string, Answers>>) {
    this.#answers = answers;
  }

  cluster(url: string, timeoutMs: number): Promise<FoundCluster> {
    this.asked.push(`${url} ${timeoutMs}`);
    return answer(this.#answers[url]?.cluster);
  }

  versions(url: string): Promise<MemberVersions> {
    const versions = this.#answers[url]?.versions;
    return answer(versions && { server: '3.6.14', cluster: '3.6.0', ...versions });
  }
}

function answer<T>(value: T | undefined): Promise<T> {
  return value === undefined ? Promise.reject(new TypeError('refused')) : Promise.resolve(value);
}

/** Decides once, among peers that run etcd. Those without a member list report that they are empty. */
async function planBootstrap(
  config: Config,
  given: Partial<FirstStartPorts>,
): Promise<BootstrapPlan> {
  const { ports } = await sceneOf({ peers: [] }, () => undefined);
  const firstStart = await FirstStart.open(config, 'none', {
    ...ports,
    ...given,
    peerCallerFor: (cluster) => async (peer) => {
      if (cluster !== 0n || config.initialClusterState !== 'new')
        throw new RpcError('Unimplemented', '404');
      return JSON.stringify({ member: peer.id.toString(16), cluster: '' });
    },
  });
  const decision = await firstStart.judge();
  if (decision.kind === 'refuse') throw decision.error;
  assert.ok('plan' in decision && decision.plan !== undefined, decision.kind);
  return decision.plan;
}

async function plan(remote: FakeRemote, ...argv: string[]): Promise<BootstrapPlan> {
  const { config } = await load({
    argv: ['--name=a', `--initial-advertise-peer-urls=${A}`, ...argv],
  });
  const names = new FakeNames({ hosts: { bee: '10.0.0.2' } });
  return planBootstrap(config, { names, remote, discover: () => assert.fail() });
}

const member = (id: bigint, url: string, fields: Partial<ClusterMember> = {}): ClusterMember => ({
  id,
  peerURLs: [url],
  isLearner: false,
  name: '',
  clientURLs: [],
  ...fields,
});

describe('bootstrap plan: a new cluster', () => {
  const NEW = `--initial-cluster=${CLUSTER}`;

  it('several members -> derives the member IDs and cluster ID, and lists the peers to connect to', async () => {
    const remote = new FakeRemote({});
    const found = await plan(remote, NEW);
    assert.equal(found.member, idOf(A));
    assert.equal(found.cluster, clusterId([A, B, C].map(idOf)));
    assert.deepEqual(
      found.initialMembers?.map(({ id, name, peerURLs, clientURLs }) => [
        id,
        name,
        peerURLs,
        clientURLs,
      ]),
      [
        [idOf(A), 'a', [A], []],
        [idOf(B), 'b', [B], []],
        [idOf(C), 'c', [C], []],
      ],
    );
    assert.deepEqual(
      found.others.map(({ id }) => id),
      [idOf(B), idOf(C)],
    );
  });

  it('one member -> no peer request', async () => {
    const remote = new FakeRemote({});
    const found = await plan(remote, `--initial-cluster=a=${A}`, '--initial-cluster-token=t');
    assert.equal(found.member, memberId([A], 't'));
    assert.deepEqual([found.others, remote.asked], [[], []]);
  });
});

describe('bootstrap plan: a discovery service', () => {
  const argv = [
    '--name=a',
    `--initial-advertise-peer-urls=${A}`,
    '--discovery-token=t',
    '--discovery-endpoints=d:1',
  ];

  async function discovering(discover: () => Promise<readonly string[]>, remote: FakeRemote) {
    const { config } = await load({ argv });
    const registrations: Registration[] = [];
    const plan = await planBootstrap(config, {
      names: new FakeNames(),
      remote,
      discover: (_, own) => {
        registrations.push(own);
        return discover();
      },
    });
    return { plan, registrations };
  }

  it('registers this member under its ID; IDs are derived from the token and the discovered members', async () => {
    const remote = new FakeRemote({});
    const { plan, registrations } = await discovering(async () => [`b=${B}`, `a=${A}`], remote);
    const [a, b] = [memberId([A], 't'), memberId([B], 't')];
    assert.deepEqual(registrations, [{ id: a.toString(16), peers: `a=${A}` }]);
    assert.equal(plan.member, a);
    assert.equal(plan.cluster, clusterId([a, b]));
  });

  it("the service returns an error -> etcd's error text", async () => {
    const full = new DiscoveryError('DISCOVERY_FULL', 'discovery: cluster is full');
    await assert.rejects(
      discovering(() => Promise.reject(full), new FakeRemote({})),
      {
        code: 'SERVER_START_REFUSED',
        message: 'failed to join discovery cluster (discovery: cluster is full)',
      },
    );
  });
});

describe('bootstrap plan: an existing cluster', () => {
  const JOIN = [`--initial-cluster=a=${A},b=http://bee:2380`, '--initial-cluster-state=existing'];
  const FOUND: FoundCluster = { id: 7n, members: [member(1n, B, { name: 'x' }), member(2n, A)] };
  const remoteOf = (answers: Answers): FakeRemote =>
    new FakeRemote({ 'http://bee:2380': answers, [B]: answers });
  const versions = (cluster: string): Answers => ({ cluster: FOUND, versions: { cluster } });

  it('peer URLs match -> uses the IDs that the cluster assigned, without initial members', async () => {
    const remote = remoteOf(versions('3.6.0'));
    const found = await plan(remote, ...JOIN);
    assert.deepEqual([found.member, found.cluster, found.initialMembers], [2n, 7n, undefined]);
    assert.deepEqual(
      found.others.map(({ id }) => id),
      [1n],
    );
    assert.deepEqual(remote.asked, ['http://bee:2380 10000', `${B} 10000`]);
  });

  for (const [cluster, reason] of [
    ['3.5.0', undefined],
    ['3.6.0', undefined],
    ['3.4.0', 'its version is 3.4.0, and this server supports 3.5.0 to 3.7.0'],
    ['3.7.0', undefined],
    ['3.8.0', 'its version is 3.8.0, and this server supports 3.5.0 to 3.7.0'],
    ['4.0.0', 'its version is 4.0.0, and this server supports 3.5.0 to 3.7.0'],
    ['not_decided', 'no member reported its version'],
  ] as const) {
    it(`MEMBERSHIP-I10: cluster version ${cluster} -> ${reason ?? 'joins'}`, async () => {
      const planned = plan(remoteOf(versions(cluster)), ...JOIN);
      if (reason === undefined) await planned;
      else {
        const message = `incompatible with current running cluster: ${reason}`;
        await assert.rejects(planned, { code: 'SERVER_START_REFUSED', message });
      }
    });
  }

  for (const [server, fits] of [
    ['3.5.30', true],
    ['3.4.23', false],
    ['3.7.1', true],
    ['3.8.0', false],
  ] as const) {
    it(`cluster version undecided, servers at ${server} -> ${fits ? 'joins' : 'rejected'}`, async () => {
      const answers: Answers = { cluster: FOUND, versions: { cluster: '3.0.0', server } };
      const planned = plan(remoteOf(answers), ...JOIN);
      if (fits) await planned;
      else {
        const message = `incompatible with current running cluster: its version is ${server}, and this server supports 3.5.0 to 3.7.0`;
        await assert.rejects(planned, { code: 'SERVER_START_REFUSED', message });
      }
    });
  }

  const BASE = `{ClusterID:7 Members:[&{ID:1 RaftAttributes:{PeerURLs:[${B}] IsLearner:false} Attributes:{Name:x ClientURLs:[]}}`;
  const third = member(3n, C, { isLearner: true, clientURLs: ['http://x:1', 'http://y:1'] });
  const fourth = member(4n, 'http://10.0.0.4:1', { isLearner: true });
  const refusals: readonly (readonly [string, RemoteCluster, readonly string[], string])[] = [
    [
      'nobody answers',
      new FakeRemote({}),
      JOIN,
      'cannot fetch cluster info from peer urls: ' +
        'could not retrieve cluster information from the given URLs',
    ],
    [
      'another number of members',
      remoteOf({ cluster: { id: 7n, members: [...FOUND.members.slice(0, 1), third] } }),
      [`--initial-cluster=${CLUSTER}`, '--initial-cluster-state=existing'],
      `error validating peerURLs ${BASE} &{ID:3 RaftAttributes:{PeerURLs:[${C}] IsLearner:true} ` +
        'Attributes:{Name: ClientURLs:[http://x:1 http://y:1]}}] RemovedMemberIDs:[]}: ' +
        'member count is unequal',
    ],
    [
      'other URLs',
      remoteOf({ cluster: { id: 7n, members: [...FOUND.members.slice(0, 1), member(2n, C)] } }),
      JOIN,
      `error validating peerURLs ${BASE} &{ID:2 RaftAttributes:{PeerURLs:[${C}] IsLearner:false} ` +
        'Attributes:{Name: ClientURLs:[]}}] RemovedMemberIDs:[]}: PeerURLs: no match found for ' +
        `existing member (2, [${C}]), last resolver error ` +
        `(resolved urls: "${C}" != "${B}")`,
    ],
    [
      'more learners than --max-learners',
      remoteOf({
        ...versions('3.6.0'),
        cluster: { id: 7n, members: [...FOUND.members, third, fourth] },
      }),
      [`--initial-cluster=${CLUSTER},d=http://10.0.0.4:1`, '--initial-cluster-state=existing'],
      'membership: too many learner members in cluster',
    ],
  ];
  for (const [name, remote, argv, message] of refusals) {
    it(`${name} -> rejected with etcd's error text`, async () => {
      await assert.rejects(plan(remote as FakeRemote, ...argv), {
        code: 'SERVER_START_REFUSED',
        message,
        ...(name === 'nobody answers' ? { hint: 'http://bee:2380: refused' } : {}),
      });
    });
  }
});
