/** The real ends of a relay in one thread, and between them queues that keep the order of each way. */
import type { Clock } from '../../../src/base/ports/clock.ts';
import type { Scheduler } from '../../../src/base/ports/scheduler.ts';
import {
  type Call,
  CallForwarder,
  RelayServer,
  type ServiceMethod,
  type ServiceTable,
  type SharedMessages,
} from '../../../src/grpc/index.ts';
import type { Posting } from '../../../src/grpc/relay/batch-queue.ts';
import { RELAYED_METADATA } from '../../../src/member/api/relayed/main-thread-methods.ts';
import { failureOf } from '../../../src/member/api/rpc-errors.ts';

export interface JoinedRelayPorts {
  readonly time: Clock & Scheduler;
  readonly shared: SharedMessages;
  /** Called for each batch; runs `arrive` in a later turn. */
  readonly delay: (arrive: () => void) => void;
  readonly onHandlerError: (error: unknown) => void;
}

export function joinedRelay(table: ServiceTable, ports: JoinedRelayPorts): CallForwarder {
  const { time, shared, delay, onHandlerError } = ports;
  const way = (receive: (...posting: Posting) => void) => {
    const queue: Posting[] = [];
    const post = (...posting: Posting): void => {
      queue.push(posting);
      delay(() => receive(...(queue.shift() as Posting)));
    };
    return { clock: time, scheduler: time, post };
  };
  const core: RelayServer = new RelayServer(table, RELAYED_METADATA, {
    ...way((batch, chunks) => thread.receive(batch, chunks)),
    shared,
    onHandlerError,
  });
  const busy = failureOf('SERVER_TOO_MANY_REQUESTS');
  const thread = new CallForwarder(
    core.plan,
    { ...way((batch) => core.receive(batch)), openConnections: () => 1 },
    busy,
  );
  return thread;
}

/** The methods of `table`, each call of which goes to the table that `pick` gives for it. */
export function routed(
  table: ServiceTable,
  pick: (call: Call) => ServiceTable | undefined,
): ServiceTable {
  return new Map(
    [...table].map(([path, { kind }]) => {
      const handler = (call: never, request: Uint8Array) =>
        pick(call)?.get(path)?.handler(call, request);
      return [path, { kind, handler } as ServiceMethod];
    }),
  );
}
