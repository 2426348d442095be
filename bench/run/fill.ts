/** Fills a cluster with objects, measured as a window of puts. */
import { ClosedLoop } from '../load/closed-loop.ts';
import { ConnectionGroup } from '../load/connection-group.ts';
import { withControl } from '../load/control-client.ts';
import { type ObjectSet, objectPuts } from '../workloads/objects.ts';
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
