/** Watches, and the puts that feed them. */
import { ConnectionGroup } from '../load/connection-group.ts';
import type { Latencies } from '../load/latencies.ts';
import { RequestSet } from '../load/request-set.ts';
import { WatchLoop } from '../load/watch-loop.ts';
import { KeySpace } from './key-space.ts';
import { putRequests } from './requests.ts';
import type { LoadWorkload, RunResult } from './workload.ts';

export const WATCH_ONE_KEY: LoadWorkload = {
  kind: 'store',
  name: 'watch-one-key',
  about: 'all watchers on one key: every Put is an event for each',
  unit: 'events',
  prepare(options) {
    const space = new KeySpace(options);
    const fanOut = options.watchers;
    const watched = Array.from({ length: fanOut }, () => space.present(0));
    const puts = new RequestSet(options.keys, putRequests(space, 1));
    return async (endpoints) => {
      const group = new ConnectionGroup(endpoints, options.connections);
      const loop = new WatchLoop(group, {
        clients: options.clients,
        watchStreams: options.clients,
        watchedKeys: watched,
        fanOut,
        puts,
      });
      try {
        await loop.open();
      } catch (error) {
        group.close();
        throw error;
      }
      return {
        async run(operations: number, latencies?: Latencies): Promise<RunResult> {
          const writes = Math.ceil(operations / fanOut);
          await loop.run(writes, latencies);
          return { operations: writes * fanOut, writes };
        },
        close() {
          group.close();
        },
      };
    };
  },
};
