// run: long
/** v2 discovery with etcd-ts as the discovery service: bootstrap, proxy fallback and errors. */
import assert from 'node:assert/strict';
import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { after, afterEach, before, describe, it } from 'node:test';
import {
  ETCDCTL_TIMEOUTS,
  etcdLine,
  freePort,
  liveSkipReason,
  MemberProcess,
  realTool,
  run,
} from '../../support/processes.ts';
import { STABLE_LEADER } from '../../support/stable-leader.ts';
import { until } from '../../support/until.ts';

const skip = liveSkipReason('etcd', 'etcdctl');

const KINDS = ['etcd', 'etcd-ts'] as const;
type Kind = (typeof KINDS)[number];

const NO_DISCOVERY = etcdLine() === '3.7' && 'etcd 3.7 removed v2 discovery';
/** Of the members that etcd-ts forms a cluster with. */
const PEER_KIND: Kind = NO_DISCOVERY === false ? 'etcd' : 'etcd-ts';

describe('v2 discovery served by etcd-ts', { skip }, () => {
  const processes: MemberProcess[] = [];
  let service: MemberProcess;
  let tokens = 0;

  before(async () => {
    service = await MemberProcess.start({ kind: 'etcd-ts', flags: ['--enable-v2'] });
  });
  afterEach(() => Promise.all(processes.splice(0).map((each) => each.dispose())));
  after(() => service.dispose());

  /** URL of a new token, for a cluster of that size. */
  const tokenFor = async (size: string | undefined): Promise<string> => {
    const url = `http://${service.endpoint}/v2/keys/discovery/${(tokens += 1)}`;
    if (size === undefined) return url;
    const body = new URLSearchParams({ value: size });
    const answer = await fetch(`${url}/_config/size`, { method: 'PUT', body });
    assert.equal(answer.status, 201);
    return url;
  };

  const launch = async (kind: Kind, name: string, ...flags: string[]): Promise<MemberProcess> => {
    const launched = await MemberProcess.launch({ kind, name, flags, initialCluster: '' });
    processes.push(launched);
    return launched;
  };

  const etcdctl = async (endpoint: string, ...args: string[]): Promise<string> => {
    const command = realTool('etcdctl') ?? 'etcdctl';
    const flags = [`--endpoints=${endpoint}`, ...ETCDCTL_TIMEOUTS];
    const { code, stdout, stderr } = await run(command, [...flags, ...args]);
    assert.equal(code, 0, stderr);
    return stdout;
  };

  /** The reason why a member ends. */
  const refusal = async (member: MemberProcess): Promise<string> => {
    assert.equal(await member.exited, 1, member.log);
    return /failed to join discovery cluster \((.*?)\)[",]/.exec(member.log)?.[1] ?? member.log;
  };

  it('a mixed cluster forms; a late node becomes a proxy, and then a member', async () => {
    const url = await tokenFor('3');
    const discovery = `--discovery=${url}`;
    const members = await Promise.all([
      // Else it adds no member before all have been connected for 5 s.
      launch(PEER_KIND, 'a', discovery, STABLE_LEADER, '--strict-reconfig-check=false'),
      launch('etcd-ts', 'b', discovery, STABLE_LEADER),
      launch(PEER_KIND, 'c', discovery, STABLE_LEADER),
    ]);
    const [first] = members;
    await Promise.all(members.map((member) => member.untilServing()));
    await etcdctl(first.endpoint, 'put', 'x', 'y');
    for (const { endpoint } of members) assert.equal(await etcdctl(endpoint, 'get', 'x'), 'x\ny\n');

    const late = await launch('etcd-ts', 'd', discovery, '--discovery-fallback=proxy');
    await late.untilServing();
    assert.match(late.log, /discovery cluster is full, falling back to proxy/);
    assert.ok(!existsSync(join(late.dataDir, 'member')));
    const range = async (): Promise<string> => {
      const body = JSON.stringify({ key: Buffer.from('x').toString('base64') });
      const answer = await fetch(`http://${late.endpoint}/v3/kv/range`, { method: 'POST', body });
      return answer.text();
    };
    assert.match(await range(), /"value":"eQ=="/);

    await late.stop();
    await late.restart();
    assert.match(late.log, /proxy using peer URLs from cluster file/);
    assert.match(await range(), /"value":"eQ=="/);

    await late.stop();
    const added = await etcdctl(
      first.endpoint,
      'member',
      'add',
      'd',
      `--peer-urls=${late.peerUrl}`,
    );
    // The new member may ask any peer for the membership; a linearizable read makes each apply it.
    for (const { endpoint } of members) await etcdctl(endpoint, 'get', 'x');
    const [, cluster = ''] = /ETCD_INITIAL_CLUSTER="(.*)"/.exec(added) ?? [];
    rmSync(join(late.dataDir, 'proxy'), { recursive: true });
    const place = {
      folder: late.folder,
      clientPort: Number(new URL(`http://${late.endpoint}`).port),
      peerPort: Number(new URL(late.peerUrl).port),
    };
    const flags = [STABLE_LEADER, '--initial-cluster-state=existing'];
    const member = await MemberProcess.start({
      kind: 'etcd-ts',
      name: 'd',
      flags,
      initialCluster: cluster,
      ...place,
    });
    processes.push(member);
    assert.equal(await etcdctl(member.endpoint, 'get', 'x'), 'x\ny\n');
  });

  const PROXY = '--discovery-proxy=http://127.0.0.1:1';

  it('--discovery-proxy -> a start that needs the service fails, without bypassing the proxy', async () => {
    const url = await tokenFor('1');
    const member = await launch('etcd-ts', 'a', `--discovery=${url}`, PROXY);
    assert.equal(await member.exited, 1);
    assert.match(member.log, /--discovery-proxy is not implemented/);
    // The only slot is still free.
    await (await launch('etcd-ts', 'b', `--discovery=${url}`)).untilServing();
  });

  for (const kind of KINDS) {
    const options = { skip: kind === 'etcd' && NO_DISCOVERY };

    it(
      `${kind}: --discovery-proxy, with data or without discovery -> starts`,
      options,
      async () => {
        const member = await launch(kind, 'a', `--discovery=${await tokenFor('1')}`);
        await member.untilServing();
        await member.stop();
        await member.restart(PROXY);
        processes.push(await MemberProcess.start({ kind, flags: [PROXY] }));
      },
    );

    it(`${kind}: the cluster is full -> startup fails`, options, async () => {
      const discovery = `--discovery=${await tokenFor('1')}`;
      const only = await launch(kind, 'a', discovery);
      await only.untilServing();
      const late = await launch(kind, 'b', discovery, '--discovery-fallback=exit');
      assert.equal(await refusal(late), 'discovery: cluster is full');
    });

    it(`${kind}: a member that has lost its data -> duplicate id`, options, async () => {
      const url = await tokenFor('2');
      const member = await launch(kind, 'a', `--discovery=${url}`);
      await until(
        () => `the member registers:\n${member.log}`,
        async () => (await (await fetch(url)).text()).includes('a=http'),
      );
      await member.kill();
      rmSync(member.dataDir, { recursive: true, force: true });
      member.spawn();
      assert.equal(await refusal(member), 'discovery: found duplicate id');
      if (kind === 'etcd-ts') assert.match(member.log, /Do not delete its registration/);
    });

    it(`${kind}: a restart while no peer is reachable -> starts`, options, async () => {
      const url = await tokenFor('2');
      const peerUrl = `http://127.0.0.1:${await freePort()}`;
      const body = new URLSearchParams({ value: `b=${peerUrl}` });
      await fetch(`${url}/b`, { method: 'PUT', body });
      const member = await launch(kind, 'a', `--discovery=${url}`);
      const untilListing = () =>
        until(
          () => `the member lists its cluster:\n${member.log}`,
          () =>
            fetch(`${member.peerUrl}/members`).then(
              async (response) => (await response.text()).includes(peerUrl),
              () => false,
            ),
        );
      await untilListing();
      await member.kill();
      member.spawn();
      await untilListing();
    });

    it(`${kind}: a duplicate member name -> startup fails`, options, async () => {
      const discovery = `--discovery=${await tokenFor('2')}`;
      const twins = [await launch(kind, 'a', discovery), await launch(kind, 'a', discovery)];
      for (const twin of twins) {
        assert.match(await refusal(twin), /^discovery: found duplicate name/);
      }
    });

    it(`${kind}: a missing or non-numeric size key -> startup fails`, options, async () => {
      const none = await launch(kind, 'a', `--discovery=${await tokenFor(undefined)}`);
      const expected =
        kind === 'etcd'
          ? /^100: Key not found \(\/discovery\/\d+\) \[\d+\]$/
          : /^discovery: size key not found$/;
      assert.match(await refusal(none), expected);
      const bad = await launch(kind, 'a', `--discovery=${await tokenFor('three')}`);
      assert.equal(await refusal(bad), 'discovery: size key is bad');
    });
  }
});
