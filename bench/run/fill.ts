/** Fills a cluster with objects, and checks later that it still has them. */
import { BenchError } from '../bench-error.ts';
import { ClosedLoop } from '../load/closed-loop.ts';
import { ConnectionGroup, type Endpoint } from '../load/connection-group.ts';
import { revisionOf, withControl } from '../load/control-client.ts';
import { listPrefixes } from '../load/prefix-lists.ts';
import { type ObjectSet, objectBatches, objectPuts, PODS_PREFIX } from '../workloads/objects.ts';
import { keysPerBatch, writePuts } from '../workloads/preload.ts';
import { prefixEnd } from '../workloads/registry.ts';
import { sessionOf } from '../workloads/unary.ts';
import { POLL_MS, untilAnswered } from './first-answer.ts';
import type { MeasuredCluster } from './measured-cluster.ts';
import { endpointsOf } from './members.ts';
import type { RealSizeOptions } from './real-size.ts';
import { measureWindow, type WindowFigures } from './window.ts';

const BATCH_CLIENTS = { connections: 1, clients: 8 };

/** Puts each object once, through the leader, in a closed loop. Throws like {@link measureWindow}. */
export function fill(
  { endpoints, pids }: MeasuredCluster,
  objects: ObjectSet,
  { connections, clients, settleMs }: RealSizeOptions,
): Promise<WindowFigures> {
  return withControl(endpoints, async (control) => {
    const leader = await control.leader();
    const group = new ConnectionGroup(endpointsOf('leader', endpoints, leader), connections);
    const session = sessionOf(group, new ClosedLoop(group, clients, objectPuts(objects)));
    try {
      const window = { total: objects.count, warmUp: 0, settleMs };
      return await measureWindow({ session, control, pids, leader }, window);
    } finally {
      session.close();
    }
  });
}

/** Quicker than {@link fill}, and not measured. Resolves when all members have applied the writes. */
export async function fillInBatches(cluster: MeasuredCluster, objects: ObjectSet): Promise<void> {
  const batch = keysPerBatch(objects.valueBytes);
  const leader = cluster.endpointOf(await cluster.leader());
  const batches = Math.ceil(objects.count / batch);
  await writePuts([leader], objectBatches(objects, batch), batches, BATCH_CLIENTS);
  await untilAnswered(() => revisionOf(cluster.endpoints), POLL_MS);
}

/** Reads all objects through `endpoint`. Throws BENCH_ANSWER unless their number and sizes are right. */
export async function checkObjects(endpoint: Endpoint, objects: ObjectSet): Promise<void> {
  const { count, valueBytes } = objects;
  const prefixes = [{ prefix: PODS_PREFIX, rangeEnd: prefixEnd(PODS_PREFIX), valueBytes }];
  const found = await listPrefixes({ endpoint, prefixes });
  if (found !== count) throw new BenchError('BENCH_ANSWER', `${found} objects instead of ${count}`);
}
