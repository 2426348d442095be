/** Workloads of unary calls: what differs between them is the requests. */
import { ClosedLoop } from '../load/closed-loop.ts';
import { ConnectionGroup } from '../load/connection-group.ts';
import { RequestSet } from '../load/request-set.ts';
import { KeySpace } from './key-space.ts';
import { type BuildRequest, putRequests, rangeRequests, spanRequests } from './requests.ts';
import type { LoadOptions, LoadWorkload, WorkloadSession } from './workload.ts';

/** Encoded at most, of more keys: all requests are in memory. */
const REQUESTS_MAX = 1_000_000;

/** A workload that sends `requests` in a closed loop. */
export function closedLoop(
  described: Omit<LoadWorkload, 'prepare'>,
  requests: (space: KeySpace, options: LoadOptions) => BuildRequest,
): LoadWorkload {
  return {
    ...described,
    prepare(options) {
      const build = requests(new KeySpace(options), options);
      const set = new RequestSet(Math.min(options.keys, REQUESTS_MAX), build);
      return (endpoints) => {
        const group = new ConnectionGroup(endpoints, options.connections);
        return Promise.resolve(sessionOf(group, new ClosedLoop(group, options.clients, set)));
      };
    },
  };
}

/** A session that is one closed loop. */
export function sessionOf(group: ConnectionGroup, loop: ClosedLoop): WorkloadSession {
  return {
    async run(operations, latencies) {
      return { operations, writes: await loop.run(operations, latencies) };
    },
    close() {
      group.close();
    },
  };
}

function unary(
  name: string,
  about: string,
  requests: (space: KeySpace, options: LoadOptions) => BuildRequest,
): LoadWorkload {
  return closedLoop({ kind: 'store', name, about, unit: 'requests' }, requests);
}

export const UNARY_WORKLOADS: readonly LoadWorkload[] = [
  unary('put', 'Put to a present key', (s) => putRequests(s)),
  unary('range', 'linearizable Range of one present key', rangeRequests),
  unary('range-many', 'linearizable Range of --range-keys neighbours', (space, { rangeKeys }) =>
    spanRequests(space, rangeKeys),
  ),
];
