/** Loads that a flow control window would limit at a distance. */
import { BenchError } from '../bench-error.ts';
import { revisionOf } from '../load/control-client.ts';
import { firstAnswer } from '../run/first-answer.ts';
import type { MeasuredCluster } from '../run/measured-cluster.ts';
import { metricsOf } from '../run/stop-meter.ts';
import { objectPuts } from '../workloads/objects.ts';
import { writePuts } from '../workloads/preload.ts';

const LOAD = { connections: 30, clients: 1000 };
const WRITER_PUTS = 20_000;
/** Below the 5,000 entries that etcd keeps for a follower. */
const SHORT_ABSENCE = { count: 4000, valueBytes: 10_000 };
/** Enough for etcd to save a raft snapshot, and to truncate its log. */
const LONG_ABSENCE = { count: 16_000, valueBytes: 6000 };
const RECEIVED_SNAPSHOT = /^etcd_network_snapshot_receive_success\{.*\} [1-9]/m;

/** With these, etcd-ts does not send entries from its WAL, so both servers send the same. */
export const TRANSFER_FLAGS: readonly string[] = [
  '--snapshot-count=5000',
  '--snapshot-catchup-entries=5000',
];

export async function writers({ endpoints }: MeasuredCluster): Promise<Record<string, number>> {
  const puts = objectPuts({ count: WRITER_PUTS, valueBytes: 1000 });
  await writePuts(endpoints, puts, WRITER_PUTS / 2, LOAD);
  const startMs = performance.now();
  await writePuts(endpoints, puts, WRITER_PUTS, LOAD);
  return { '1,000 writers, puts/s': (1000 * WRITER_PUTS) / (performance.now() - startMs) };
}

/** Times run from the start of the follower's process to its response to a linearizable read. */
export async function catchUp(cluster: MeasuredCluster): Promise<Record<string, number>> {
  const leader = await cluster.leader();
  const follower = cluster.memberOtherThan(leader);
  const backMs = async (missed: typeof SHORT_ABSENCE): Promise<number> => {
    await follower.kill();
    await writePuts([cluster.endpointOf(leader)], objectPuts(missed), missed.count, {
      ...LOAD,
      clients: 300,
    });
    const { ms } = await firstAnswer(follower, () => revisionOf([cluster.endpointOf(follower)]));
    const gotSnapshot = RECEIVED_SNAPSHOT.test(
      await metricsOf(`http://${follower.endpoint}/metrics`),
    );
    if (gotSnapshot === (missed === LONG_ABSENCE)) return ms;
    throw new BenchError('BENCH_ANSWER', `the follower got ${gotSnapshot ? 'a' : 'no'} snapshot`);
  };
  return {
    'restart, nothing missed, ms': await backMs({ ...SHORT_ABSENCE, count: 0 }),
    '40 MB of entries, ms': await backMs(SHORT_ABSENCE),
    'snapshot of 136 MB, ms': await backMs(LONG_ABSENCE),
  };
}
