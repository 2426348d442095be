// run: long

/**
 * Replaces the members of an etcd cluster with etcd-ts one by one, and back again, while clients
 * write, watch and renew a lease. The clients lose nothing.
 */
import assert from 'node:assert/strict';
import { after, describe, it } from 'node:test';
import { ClusterLoad } from '../../support/clients/cluster-load.ts';
import { type CallError, call, type Fields } from '../../support/clients/grpc-client.ts';
import { LiveCluster } from '../../support/live-cluster.ts';
import {
  etcdLine,
  freePort,
  liveSkipReason,
  MemberProcess,
  realTool,
  run,
} from '../../support/processes.ts';
import { STABLE_LEADER } from '../../support/stable-leader.ts';
import { until } from '../../support/until.ts';

type Kind = 'etcd' | 'etcd-ts';

/** How a new member joins, and what becomes of the leadership of the one that it replaces. */
interface Replacement {
  readonly joins: 'learner' | 'voter';
  readonly leads: 'follower' | 'leader, moved' | 'leader, removed';
}

const REPLACEMENTS: readonly Replacement[] = [
  { joins: 'learner', leads: 'follower' },
  { joins: 'voter', leads: 'leader, moved' },
  { joins: 'learner', leads: 'leader, removed' },
];

/** Without the strict check, members need not be connected for 5 s before each change. */
const FLAGS = ['--strict-reconfig-check=false', STABLE_LEADER];

describe('a cluster under load', { skip: liveSkipReason('etcd', 'etcdctl') }, () => {
  const cluster = new LiveCluster();
  let load: ClusterLoad | undefined;
  after(async () => {
    load?.stop();
    await cluster.dispose();
  });

  it('rolling replacement from etcd to etcd-ts and back loses nothing', async (t) => {
    await startReal();
    load = await ClusterLoad.start(() => cluster.members.map(({ endpoint }) => endpoint));
    await replaceAll('etcd-ts');
    await untilVersion('3.7.0');
    t.diagnostic(`${load.acknowledged} writes when all are ours`);
    const line = etcdLine();
    const isDowngraded = line !== '3.7';
    // A downgrade goes one minor version at a time.
    for (const step of ['3.6', '3.5'].filter((each) => each >= line)) {
      await downgrade('ENABLE', step);
      await untilVersion(`${step}.0`);
    }
    await replaceAll('etcd', async () => {
      // Members of 3.5 let no other join while it is enabled; they keep the version down themselves.
      if (isDowngraded) await downgrade('CANCEL');
    });
    t.diagnostic(`${load.acknowledged} writes when all are real again`);
    await load.check();
    await cluster.equalHash();
  });

  async function startReal(): Promise<void> {
    const ports = [await freePort(), await freePort(), await freePort()];
    const initialCluster = ports.map((port, at) => `real${at}=http://127.0.0.1:${port}`).join(',');
    const starting = ports.map((peerPort, at) =>
      MemberProcess.start({
        kind: 'etcd',
        name: `real${at}`,
        peerPort,
        initialCluster,
        flags: FLAGS,
      }),
    );
    cluster.members.push(...(await Promise.all(starting)));
  }

  let named = 0;

  async function replaceAll(
    kind: Kind,
    firstJoined: () => Promise<void> = () => Promise.resolve(),
  ): Promise<void> {
    const formers = [...cluster.members];
    for (const [at, replacement] of REPLACEMENTS.entries()) {
      const former = formers[at] ?? assert.fail('one for each');
      await leadership(former, replacement.leads !== 'follower');
      await replace(former, kind, replacement);
      if (at === 0) await firstJoined();
    }
  }

  /** Has a member lead, or another one. */
  async function leadership(member: MemberProcess, leads: boolean): Promise<void> {
    const leader = await cluster.leader();
    if ((leader === member) === leads) return;
    const to = leads ? member : cluster.members.find((other) => other !== member);
    assert.ok(to !== undefined);
    await moveLeader(to);
  }

  async function moveLeader(to: MemberProcess): Promise<void> {
    const leader = await cluster.leader();
    await etcdctl(`--endpoints=${leader.endpoint}`, 'move-leader', await hexId(to));
    assert.equal(await cluster.leader(), to);
    // A new leader drops membership changes until it has applied the log that it was elected with.
    await catchUp([to]);
  }

  /** Resolves when these members have applied all committed entries, as a linearizable read does. */
  async function catchUp(members: readonly MemberProcess[]): Promise<void> {
    const path = '/etcdserverpb.Cluster/MemberList';
    for (const member of members) await call(cluster.client(member), path, { linearizable: true });
  }

  async function replace(
    former: MemberProcess,
    kind: Kind,
    { joins, leads }: Replacement,
  ): Promise<void> {
    const name = `new${named++}`;
    const peerPort = await freePort();
    const learner = joins === 'learner' ? ['--learner'] : [];
    const peerURLs = `--peer-urls=http://127.0.0.1:${peerPort}`;
    const added = await etcdctl('member', 'add', name, ...learner, peerURLs);
    // The new member exits if the peer that it asks has yet to apply the addition.
    await catchUp(cluster.members);
    const member = await MemberProcess.start({
      kind,
      name,
      peerPort,
      initialCluster: /ETCD_INITIAL_CLUSTER="([^"]*)"/.exec(added)?.[1] ?? '',
      flags: [...FLAGS, '--initial-cluster-state=existing'],
    });
    if (joins === 'learner') await promote(member);
    cluster.members.push(member);
    await equalHashUnderLoad();
    if (leads === 'leader, moved') await moveLeader(member);
    const formerId = await hexId(former);
    cluster.members.splice(cluster.members.indexOf(former), 1);
    await etcdctl('member', 'remove', formerId);
    assert.equal(await former.exited, 0, former.log.slice(-2000));
    await former.dispose();
    await cluster.leader();
    // A member that has yet to apply the removal would ignore a leadership transfer.
    await catchUp(cluster.members);
  }

  async function promote(learner: MemberProcess): Promise<void> {
    await etcdctl('member', 'promote', await hexId(learner));
    // The leader has responded. Until the learner applies the entry too, it rejects HashKV.
    await until('the learner applies its promotion', async () => {
      const status = await call(cluster.client(learner), '/etcdserverpb.Maintenance/Status', {});
      return status['isLearner'] === false;
    });
  }

  /** Repeats only a promotion that is rejected because the learner has not caught up yet. */
  async function etcdctl(...args: string[]): Promise<string> {
    const path = realTool('etcdctl') ?? 'etcdctl';
    const { code, stdout, stderr } = await until('the learner catches up', async () => {
      const result = await run(path, [`--endpoints=${cluster.endpoints}`, ...args]);
      return !/Error: .*in sync with leader/.test(result.stderr) && result;
    });
    assert.equal(code, 0, `etcdctl ${args.join(' ')}: ${stderr}`);
    return stdout;
  }

  async function hexId(member: MemberProcess): Promise<string> {
    return BigInt((await cluster.status(member)).id).toString(16);
  }

  /** The hash at a revision that all members have reached. */
  async function equalHashUnderLoad(): Promise<void> {
    const path = '/etcdserverpb.Maintenance/HashKV';
    const { header } = await call(cluster.client(await cluster.leader()), path, {});
    const { revision } = header as Fields;
    const hashes: string[] = [];
    for (const member of cluster.members) hashes.push(await hashAt(member, String(revision)));
    assert.equal(new Set(hashes).size, 1, hashes.join(', '));
  }

  function hashAt(member: MemberProcess, revision: string): Promise<string> {
    return until(`${member.endpoint} reaches revision ${revision}`, () =>
      call(cluster.client(member), '/etcdserverpb.Maintenance/HashKV', { revision }).then(
        ({ hash }) => String(hash),
        (error: CallError) => {
          if (error.details.includes('future revision')) return undefined;
          throw error;
        },
      ),
    );
  }

  async function downgrade(action: string, version = ''): Promise<void> {
    const client = cluster.client(await cluster.leader());
    await call(client, '/etcdserverpb.Maintenance/Downgrade', { action, version });
  }

  /** Every member works at that version, and stores as it does. */
  async function untilVersion(version: string): Promise<void> {
    const path = '/etcdserverpb.Maintenance/Status';
    let found: string[] = [];
    await until(
      () => `storage version ${version}, not ${found.join(', ')}`,
      async () => {
        const answers = await Promise.all(
          cluster.members.map((member) => call(cluster.client(member), path, {})),
        );
        found = answers.map(({ storageVersion }) => String(storageVersion));
        return found.every((each) => each === version);
      },
    );
  }
});
