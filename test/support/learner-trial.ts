/** A cluster of etcd, to which tests add a learner of etcd-ts. */
import type { TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { call, type Fields, KV } from './clients/grpc-client.ts';
import { LiveCluster } from './live-cluster.ts';
import { freePort, MemberProcess } from './processes.ts';
import { STABLE_LEADER } from './stable-leader.ts';
import { until } from './until.ts';

const FLAGS = ['--strict-reconfig-check=false', STABLE_LEADER];
const key = (text: string): Buffer => Buffer.from(text);

/** Two members of etcd, of which the first leads. `release` runs before they are stopped. */
export async function etcdCluster(
  t: TestContext,
  flags: string[] = [],
  release = (): void => undefined,
) {
  const cluster = await LiveCluster.start(2, { kind: 'etcd', flags: [...FLAGS, ...flags] });
  t.after(() => {
    release();
    return cluster.dispose();
  });
  const [leader, follower] = cluster.members as [MemberProcess, MemberProcess];
  await cluster.moveLeader(leader);
  const client = cluster.client(leader);
  const addLearner = async (): Promise<number> => {
    const port = await freePort();
    const request = { peerURLs: [`http://127.0.0.1:${port}`], isLearner: true };
    await call(client, '/etcdserverpb.Cluster/MemberAdd', request);
    await KV.get(cluster.client(follower), key('caught up'));
    return port;
  };
  const launchLearner = async (options: { flags?: string[]; folder?: string } = {}) => {
    const peerPort = await addLearner();
    const learner = await MemberProcess.launch({
      ...options,
      kind: 'etcd-ts',
      name: 'trial',
      peerPort,
      initialCluster: `m0=${leader.peerUrl},m1=${follower.peerUrl},trial=http://127.0.0.1:${peerPort}`,
      flags: [...FLAGS, '--initial-cluster-state=existing', ...(options.flags ?? [])],
    });
    cluster.members.push(learner);
    return learner;
  };
  const fill = async (count: number, bytes: number): Promise<void> => {
    const put = (at: number) => KV.put(client, key(`k${at}`), Buffer.alloc(bytes, 1));
    for (let at = 0; at < count; at += 100)
      await Promise.all(Array.from({ length: 100 }, (_, more) => put(at + more)));
  };
  const alarms = async () =>
    ((await call(client, '/etcdserverpb.Maintenance/Alarm', {}))['alarms'] ?? []) as Fields[];
  return { cluster, leader, follower, client, addLearner, launchLearner, fill, alarms };
}

export const page = async (member: MemberProcess, path: string): Promise<string> =>
  (await fetch(`http://${member.endpoint}${path}`)).text();

export async function metric(member: MemberProcess, name: string): Promise<number> {
  const lines = (await page(member, '/metrics')).split('\n').filter((one) => one.startsWith(name));
  return lines.reduce((sum, line) => sum + Number(line.split(' ').at(-1)), 0);
}

const sending = (leader: MemberProcess): Promise<number> =>
  metric(leader, 'etcd_network_snapshot_send_inflights_total');

/** A leader that does not notice the learner's silence retries several times a second, or after 4 s. */
export async function assertNoMoreSnapshots(leader: MemberProcess): Promise<void> {
  const attempts = (): number => leader.log.split('"sending merged snapshot"').length;
  await until('no snapshot for 5 s', async () => {
    const before = attempts();
    await sleep(5000);
    return attempts() === before && (await sending(leader)) === 0;
  });
}
