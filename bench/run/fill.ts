/** Fills a cluster with objects, measured as a window of puts, and checks later that it still has them. */
import { BenchError } from '../bench-error.ts';
import { ClosedLoop } from '../load/closed-loop.ts';
import { ConnectionGroup, type Endpoint } from '../load/connection-group.ts';
import { withControl } from '../load/control-client.ts';
import { listPrefixes } from '../load/prefix-lists.ts';
import { type ObjectSet, objectPuts, PODS_PREFIX } from '../workloads/objects.ts';
import { prefixEnd } from '../workloads/registry.ts';
import { sessionOf } from '../workloads/unary.ts';
import type { MeasuredCluster } from './measured-cluster.ts';
import { endpointsOf } from './members.ts';
import type { RealSizeOptions } from './real-size.ts';
import { measureWindow, type WindowFigures } from './window.ts';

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

/** Reads all objects through `endpoint`. Throws BENCH_ANSWER unless their number and sizes are right. */
export async function checkObjects(endpoint: Endpoint, objects: ObjectSet): Promise<void> {
  const { count, valueBytes } = objects;
  const prefixes = [{ prefix: PODS_PREFIX, rangeEnd: prefixEnd(PODS_PREFIX), valueBytes }];
  const found = await listPrefixes({ endpoint, prefixes });
  if (found !== count) throw new BenchError('BENCH_ANSWER', `${found} objects instead of ${count}`);
}
