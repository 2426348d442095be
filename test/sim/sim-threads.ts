/**
 * Connection threads of a simulated member: the real ends of the relay, and between them queues that keep
 * the order of one thread's batches and delay each by a draw. Each call goes to a thread by a draw, too.
 */
import type { Clock } from '../../src/base/ports/clock.ts';
import type { Random } from '../../src/base/ports/random.ts';
import type { Scheduler } from '../../src/base/ports/scheduler.ts';
import {
  CallForwarder,
  RelayServer,
  type ServiceMethod,
  type ServiceTable,
} from '../../src/grpc/index.ts';
import { Callers } from '../../src/server/api/callers.ts';
import { ClientRequests } from '../../src/server/api/client-requests.ts';
import { RELAYED_METADATA, withCoreMethods } from '../../src/server/api/relayed/core-methods.ts';
import { ThreadReads } from '../../src/server/api/relayed/thread-reads.ts';
import { threadTable } from '../../src/server/api/relayed/thread-table.ts';
import { failureOf } from '../../src/server/api/rpc-errors.ts';
import type { Member } from '../../src/server/member/member.ts';

export interface SimThreadPorts {
  readonly time: Clock & Scheduler;
  readonly random: Random;
}

/** Both ends of a relay to `table`. A handler that throws fails the run. */
export function simRelay(table: ServiceTable, { time, random }: SimThreadPorts): CallForwarder {
  const way = (receive: (batch: Uint8Array) => void) => {
    const queue: Uint8Array[] = [];
    const post = (batch: Uint8Array): void => {
      queue.push(batch);
      const delayMs = random.below(random.below(20) === 0 ? 200 : 3);
      time.after(delayMs, () => receive(queue.shift() as Uint8Array));
    };
    return { clock: time, scheduler: time, post };
  };
  const core: RelayServer = new RelayServer(table, RELAYED_METADATA, {
    ...way((batch) => thread.receive(batch)),
    onHandlerError: (error) => {
      throw error;
    },
  });
  const busy = failureOf('SERVER_TOO_MANY_REQUESTS');
  const thread = new CallForwarder(
    core.plan,
    way((batch) => core.receive(batch)),
    busy,
  );
  return thread;
}

/** So small that a few writes evict a row. */
const RING_BYTES = 4096;

export class SimThreads {
  readonly table: ServiceTable;
  readonly #threads: { reads: ThreadReads; table: ServiceTable }[];
  readonly requests = new ClientRequests();

  constructor(count: number, member: Member, services: ServiceTable, ports: SimThreadPorts) {
    const { time, random } = ports;
    const all = withCoreMethods(services, member, new Callers({ trustsCommonNames: true }, member));
    this.#threads = Array.from({ length: count }, () => {
      const own = {
        member: member.shared.open(RING_BYTES),
        core: simRelay(all, ports),
        clock: time,
        scheduler: time,
        requests: this.requests,
        ranges: member.meters.ranges,
      };
      const reads = new ThreadReads({ authTokenTtlMs: 300_000 }, own);
      return { reads, table: threadTable(reads, own) };
    });
    const drawn = (path: string) => (call: never, request: Uint8Array) =>
      this.#threads[random.below(count)]?.table.get(path)?.handler(call, request);
    this.table = new Map(
      [...services].map(([path, { kind }]) => [
        path,
        { kind, handler: drawn(path) } as ServiceMethod,
      ]),
    );
  }

  /** Reads that the threads have answered themselves. */
  get served(): number {
    return this.#threads.reduce((sum, { reads }) => sum + reads.served, 0);
  }
}
