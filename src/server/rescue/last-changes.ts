/** Finds the last revisions that changed keys under a prefix, by watching its history. */
import { RpcError } from '../../grpc/index.ts';
import {
  Event,
  EventType,
  KeyValue,
  KVService,
  WatchCreateRequest,
  WatchRequest,
  WatchResponse,
  WatchService,
} from '../../pb/index.ts';
import type { Session } from '../client/session.ts';
import { rangeOf } from './differences.ts';

const CHANGES = 10;
/** A server answers the question for progress only when it has sent all history. */
const ASK_MS = 250;

export interface Change {
  readonly revision: number;
  puts: number;
  deletes: number;
}

/** The oldest first; only such whose revision before is not compacted. Rejects with RpcError. */
export async function lastChanges(session: Session, prefix: Uint8Array): Promise<Change[]> {
  const { header } = await session.call(KVService.methods.Range, {
    ...rangeOf(prefix),
    countOnly: true,
  });
  const end = header?.revision ?? 0;
  for (let startRevision = 1; startRevision <= end; ) {
    const found = await watched(
      session,
      WatchCreateRequest.create({ ...rangeOf(prefix), startRevision }),
      end,
    );
    if (typeof found !== 'number') return found;
    startRevision = found + 1;
  }
  return [];
}

/** Resolves to the revision of a compaction if that is in the way. */
function watched(
  session: Session,
  createRequest: WatchCreateRequest,
  end: number,
): Promise<Change[] | number> {
  const changes: Change[] = [];
  let stop: () => void;
  return new Promise<Change[] | number>((resolve, reject) => {
    const call = session.open(WatchService.methods.Watch.path, {
      onEnd: (failure) =>
        reject(
          new RpcError(
            failure?.code ?? 'Unavailable',
            `reading the history: ${failure?.message ?? 'it has ended'}`,
          ),
        ),
      onMessage: (message) => {
        const { created, canceled, cancelReason, compactRevision, events, header } =
          WatchResponse.decode(message);
        if (compactRevision > 0) return resolve(compactRevision);
        if (canceled) return reject(new RpcError('Aborted', cancelReason));
        for (const event of events) count(changes, Event.decode(event));
        const reached = events.length > 0 || created ? changes.at(-1)?.revision : header?.revision;
        if ((reached ?? 0) >= end) resolve(changes);
      },
    });
    const send = (fields: Partial<WatchRequest>): boolean =>
      call.send(WatchRequest.encode(WatchRequest.create(fields)));
    const asking = setInterval(() => send({ progressRequest: {} }), ASK_MS);
    send({ createRequest });
    stop = () => {
      clearInterval(asking);
      call.cancel();
    };
  }).finally(() => stop());
}

function count(changes: Change[], { type, kv }: Event): void {
  const revision = kv === undefined ? 0 : KeyValue.decode(kv).modRevision;
  let change = changes.at(-1);
  if (change?.revision !== revision) {
    change = { revision, puts: 0, deletes: 0 };
    if (changes.push(change) > CHANGES) changes.shift();
  }
  change[type === EventType.DELETE ? 'deletes' : 'puts']++;
}
