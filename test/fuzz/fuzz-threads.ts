/** The handlers as connection threads see them: behind relays, the n-th of which takes n turns each way. */
import { type Call, type ServiceTable, SharedMessages } from '../../src/grpc/index.ts';
import { type JoinedRelayPorts, joinedRelay, routed } from '../support/faults/joined-relay.ts';
import type { FuzzHandlers } from './fuzz-handlers.ts';

/** Two of the handlers' large messages fill it. */
const RING_BYTES = 250_000;

/** Each stream is of a peer whose port is its id: so handlers know it in a later turn, too. */
export function peerOf(streamId: number): string {
  return `127.0.0.1:${streamId}`;
}

export function behindThreads(
  handlers: FuzzHandlers,
  count: number,
  ports: Pick<JoinedRelayPorts, 'time' | 'onHandlerError'>,
): ServiceTable {
  const atCore = routed(handlers.table, (call) => {
    handlers.currentStream = streamOf(call);
    return handlers.table;
  });
  const after = (turns: number, task: () => void): void =>
    ports.time.defer(turns === 1 ? task : () => after(turns - 1, task));
  const shared = new SharedMessages(RING_BYTES);
  const threads = Array.from({ length: count }, (_, at) =>
    joinedRelay(atCore, { ...ports, shared, delay: (arrive) => after(at + 1, arrive) }),
  );
  return routed(atCore, (call) => threads[(streamOf(call) >> 1) % count]?.table);
}

function streamOf({ peer }: Call): number {
  return Number(peer.split(':')[1]);
}
