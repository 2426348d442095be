/** The v2 proxy in front of etcd and etcd-ts clusters. */
import assert from 'node:assert/strict';
import { after, describe, it } from 'node:test';
import { LiveCluster } from '../../support/live-cluster.ts';
import { untilLogged } from '../../support/member-log.ts';
import { etcdLine, liveSkipReason, MemberProcess, realTool, run } from '../../support/processes.ts';
import { STABLE_LEADER } from '../../support/stable-leader.ts';
import { V2_ETCDCTL, V2_ETCDCTL_SKIP, V2_ETCDCTL_TIMEOUTS } from '../../support/v2/etcdctl.ts';

const skip = liveSkipReason('etcd', 'etcdctl');

describe('proxy for the v2 API', { skip }, () => {
  const processes: MemberProcess[] = [];
  const clusters: LiveCluster[] = [];
  after(async () => {
    for (const each of [...processes, ...clusters]) await each.dispose();
  });

  const put = (endpoint: string, key: string, value: string): Promise<Response> =>
    fetch(`http://${endpoint}/v2/keys/${key}`, {
      method: 'PUT',
      body: new URLSearchParams({ value }),
    });

  const peersOf = ({ members }: LiveCluster): string =>
    members.map(({ peerUrl }, at) => `m${at}=${peerUrl}`).join(',');

  for (const kind of ['etcd', 'etcd-ts'] as const) {
    it(`one of three ${kind} members is killed -> writes and watches continue`, {
      skip:
        kind === 'etcd' && etcdLine() !== '3.5' ? 'etcd 3.6 removed the v2 API' : V2_ETCDCTL_SKIP,
    }, async () => {
      const cluster = await LiveCluster.start(3, { kind, flags: ['--enable-v2', STABLE_LEADER] });
      clusters.push(cluster);
      // As docker passes on an environment file.
      const variables = ['ETCD_PROXY="on"', 'ETCD_PROXY_FAILURE_WAIT="60000"'];
      const proxy = await MemberProcess.start({
        kind: 'etcd-ts',
        place: { address: '127.0.0.1', command: ['env', ...variables] },
        initialCluster: peersOf(cluster),
      });
      processes.push(proxy);
      assert.equal((await put(proxy.endpoint, 'a', '0')).status, 201);

      const endpoints = async (): Promise<string[]> => {
        const answer = await fetch(`http://${proxy.endpoint}/v2/config/local/proxy`);
        return ((await answer.json()) as { endpoints: string[] }).endpoints;
      };
      const [first = '', second = ''] = await endpoints();
      const killed = cluster.members.find(({ endpoint }) => first === `http://${endpoint}`);
      assert.ok(killed !== undefined);
      await killed.kill();
      const left = cluster.members.filter((member) => member !== killed);
      await cluster.leader(left);
      // The proxy needs a turn to see its idle connection end: it repeats no write that it has sent.
      await endpoints();
      const answer = await put(proxy.endpoint, 'a', '1');
      assert.equal(answer.status, 200, await answer.text());
      assert.equal((await endpoints())[0], second);

      const wait = await fetch(`http://${proxy.endpoint}/v2/keys/a?wait=true`);
      assert.match(wait.headers.get('x-etcd-index') ?? '', /^\d+$/);
      await put(proxy.endpoint, 'a', '2');
      assert.match(await wait.text(), /"value":"2"/);

      // etcdctl learns the members' own URLs, and reads the local state of any of them.
      for (const { endpoint } of left) await fetch(`http://${endpoint}/v2/keys/a?quorum=true`);
      const { code, stdout } = await run(
        V2_ETCDCTL ?? 'etcdctl',
        [...V2_ETCDCTL_TIMEOUTS, '--endpoints', `http://${proxy.endpoint}`, 'get', 'a'],
        { env: { ETCDCTL_API: '2' } },
      );
      assert.deepEqual([code, stdout], [0, '2\n']);

      // All members lost, and back again.
      for (const member of left) await member.kill();
      assert.equal((await fetch(`http://${proxy.endpoint}/v2/keys/a`)).status, 502);
      assert.equal((await fetch(`http://${proxy.endpoint}/v2/keys/a`)).status, 503);
    });
  }

  it('gRPC requests are rejected immediately', async () => {
    const proxy = await MemberProcess.launch({ kind: 'etcd-ts', flags: ['--proxy=on'] });
    processes.push(proxy);
    await untilLogged(proxy, 'ready to proxy');
    const { stderr } = await run(realTool('etcdctl') ?? 'etcdctl', [
      `--endpoints=${proxy.endpoint}`,
      'get',
      'a',
    ]);
    assert.match(stderr, /Unimplemented desc = unknown service etcdserverpb\.KV/);
  });
});
