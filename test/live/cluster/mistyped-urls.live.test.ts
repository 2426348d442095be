/** Peer URLs with a typo: etcd-ts rejects them, and survives those that an etcd member has accepted. */
import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import { describe, it } from 'node:test';
import { call, type Fields } from '../../support/clients/grpc-client.ts';
import { LiveCluster } from '../../support/live-cluster.ts';
import { untilLogged } from '../../support/member-log.ts';
import { freePort, liveSkipReason, type MemberProcess } from '../../support/processes.ts';
import { until } from '../../support/until.ts';

const CLUSTER = '/etcdserverpb.Cluster';

describe('mistyped peer URLs', { skip: liveSkipReason('etcd') }, () => {
  it('PEER-I15: are unreachable peers, also after a restart, whose member can be updated and removed', async (t) => {
    const cluster = await LiveCluster.start(3, { kind: ['etcd', 'etcd-ts', 'etcd-ts'] });
    t.after(() => cluster.dispose());
    const [etcd, ours, other] = cluster.members as [MemberProcess, MemberProcess, MemberProcess];
    await cluster.moveLeader(ours);
    const change = (member: MemberProcess, method: string, request: Fields) =>
      until(`${method} succeeds`, () =>
        call(cluster.client(member), `${CLUSTER}/${method}`, request).catch((error: Error) => {
          if (!/unhealthy cluster|No connection established/.test(error.message)) throw error;
          return undefined;
        }),
      );
    const peerPort = await freePort();
    const [badPort, pasted] = ['http://127.0.0.1:88777', `http://localhost\u200b:${peerPort}`];
    for (const [url, mistake] of [
      [badPort, /is above 65535/],
      [pasted, /U\+200B/],
    ] as const) {
      const request = { peerURLs: [url], isLearner: true };
      await assert.rejects(call(cluster.client(ours), `${CLUSTER}/MemberAdd`, request), mistake);
    }

    const added = await change(etcd, 'MemberAdd', { peerURLs: [badPort], isLearner: true });
    const { ID } = added['member'] as Fields;
    await untilLogged(ours, /failed to dial: .*88777/);
    await other.kill();
    await other.restart();
    await untilLogged(other, /failed to dial: .*88777/);

    // Like etcd, the members dial a name without its ignorable characters.
    const listener = createServer().listen(peerPort, 'localhost');
    t.after(() => listener.close());
    const dialled = new Set<string>();
    listener.on('request', (request, response) => {
      dialled.add(String(request.headers['x-server-from']));
      response.destroy();
    });
    await change(etcd, 'MemberUpdate', { ID, peerURLs: [pasted] });
    const ids = await Promise.all(cluster.members.map((member) => cluster.status(member)));
    await until('all members dial the learner', () =>
      ids.every(({ id }) => dialled.has(BigInt(id).toString(16))),
    );

    await change(ours, 'MemberRemove', { ID });
    await cluster.equalHash();
  });
});
