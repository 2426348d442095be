/** The history of a prefix from one range read per revision, for undo without a watch or a timer. */
import { latin1 } from '../../src/base/bytes.ts';
import { keysUnder } from '../../src/etcdutl/restore/differences.ts';
import type { ReadHistory } from '../../src/etcdutl/restore/key-history.ts';
import { type KeyValue, KVService } from '../../src/pb/index.ts';
import type { Session } from '../../src/server/client/session.ts';

export async function keysAt(
  session: Pick<Session, 'call'>,
  prefix: Uint8Array,
  revision: number,
): Promise<Map<string, KeyValue>> {
  const keys = new Map<string, KeyValue>();
  for await (const kv of keysUnder(prefix, revision, (request) =>
    session.call(KVService.methods.Range, request),
  ))
    keys.set(latin1(kv.key), kv);
  return keys;
}

/** Rejects with RpcError if a revision is compacted. */
export function historyByRanges(session: Pick<Session, 'call'>, prefix: Uint8Array): ReadHistory {
  return async (start, end, visit) => {
    let before = await keysAt(session, prefix, Math.max(1, start - 1));
    for (let revision = start; revision <= end; revision++) {
      const after = await keysAt(session, prefix, revision);
      for (const [name, { key }] of before)
        if (!after.has(name)) visit({ key, revision, isDelete: true });
      for (const { key, modRevision } of after.values())
        if (modRevision === revision) visit({ key, revision, isDelete: false });
      before = after;
    }
    return undefined;
  };
}
