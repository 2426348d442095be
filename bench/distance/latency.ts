/** The median latency of single calls, at the leader and at a follower. */
import { randomBytes } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';
import { KVService, LeaseService } from '../../src/pb/index.ts';
import { Session } from '../../src/server/client/session.ts';
import { ApiServer } from '../../test/support/kubernetes/api-server.ts';
import { BenchError } from '../bench-error.ts';
import type { MeasuredCluster } from '../run/measured-cluster.ts';
import { summarize } from '../statistics.ts';
import { objectPuts } from '../workloads/objects.ts';
import { writePuts } from '../workloads/preload.ts';

const WINDOW_MS = 1500;
const TIMEOUT_MS = 30_000;
const WARM_UP_CALLS = 5000;
const key = Buffer.from('key');
const value = randomBytes(1000);

/** Each caller makes one call at a time. Random pauses keep several callers from moving in step. */
async function medianMs(callers: number, call: () => Promise<unknown>): Promise<number> {
  const endMs = performance.now() + WINDOW_MS;
  const latencies: number[] = [];
  const loop = async (): Promise<void> => {
    while (performance.now() < endMs) {
      if (callers > 1) await pause(Math.random() * 2 * callers);
      const startMs = performance.now();
      await call();
      latencies.push(performance.now() - startMs);
    }
  };
  await Promise.all(Array.from({ length: callers }, loop));
  return summarize(latencies).median;
}

export async function calls(cluster: MeasuredCluster): Promise<Record<string, number>> {
  const leader = await cluster.leader();
  const puts = objectPuts({ count: WARM_UP_CALLS, valueBytes: value.length });
  await writePuts(cluster.endpoints, puts, WARM_UP_CALLS, { connections: 3, clients: 300 });
  const results: Record<string, number> = {};
  for (const [role, { endpoint }] of Object.entries({
    leader,
    follower: cluster.memberOtherThan(leader),
  })) {
    const session = new Session({
      endpoints: [endpoint],
      user: undefined,
      dialTimeoutMs: TIMEOUT_MS,
      timeoutMs: TIMEOUT_MS,
    });
    try {
      const { ID } = await session.call(LeaseService.methods.LeaseGrant, { TTL: 600 });
      const get = async (): Promise<void> => {
        const { kvs } = await session.call(KVService.methods.Range, { key });
        if (kvs.length !== 1) throw new BenchError('BENCH_ANSWER', 'a read did not find its key');
      };
      const renew = async (): Promise<void> => {
        const { TTL } = await session.call(LeaseService.methods.LeaseKeepAlive, { ID });
        if (TTL <= 0) throw new BenchError('BENCH_ANSWER', 'a renewal did not find its lease');
      };
      results[`${role}: put, ms`] = await medianMs(1, () =>
        session.call(KVService.methods.Put, { key, value }),
      );
      await medianMs(100, get);
      results[`${role}: get, ms`] = await medianMs(1, get);
      results[`${role}: 32 callers get, ms`] = await medianMs(32, get);
      results[`${role}: renewal, ms`] = await medianMs(1, renew);
    } finally {
      session.close();
    }
  }
  return results;
}

/** As with kubeadm, the API server's only endpoint is the member beside it. */
export async function kubernetes(cluster: MeasuredCluster): Promise<Record<string, number>> {
  const follower = cluster.memberOtherThan(await cluster.leader());
  const server = await ApiServer.start({ flags: [`--etcd-servers=http://${follower.endpoint}`] });
  const get = async (): Promise<void> => {
    const { status, body } = await server.request('GET', '/api/v1/namespaces/default');
    if (status !== 200) throw new BenchError('BENCH_STATUS', body);
  };
  try {
    await medianMs(8, get);
    return {
      'follower: GET, ms': await medianMs(1, get),
      'follower: 8 callers GET, ms': await medianMs(8, get),
    };
  } finally {
    await server.dispose();
  }
}
