/** Watches the locks at one member. */
import { fromLatin1 } from '../../../src/base/bytes.ts';
import * as wire from '../../../src/pb/index.ts';
import { rowOf } from '../clients/wire-requests.ts';
import type { ClientConnection } from '../network/client-connection.ts';
import { LOCK_SPAN } from './lock.ts';

/** Calls `onReleased` with the lease of each lock that is deleted. */
export function watchLocks(
  connection: ClientConnection,
  onReleased: (lease: bigint) => void,
): void {
  const stream = connection.stream('/etcdserverpb.Watch/Watch', {
    message: (bytes) => {
      for (const event of wire.WatchResponse.decode(bytes).events) {
        const { type, prevKv } = wire.Event.decode(event);
        if (type === wire.EventType.DELETE && prevKv !== undefined) onReleased(rowOf(prevKv).lease);
      }
    },
    ended: () => undefined,
  });
  const createRequest = wire.WatchCreateRequest.create({
    key: fromLatin1(LOCK_SPAN.from),
    rangeEnd: fromLatin1(LOCK_SPAN.end),
    prevKv: true,
  });
  stream.send(wire.WatchRequest.encode(wire.WatchRequest.create({ createRequest })));
}
