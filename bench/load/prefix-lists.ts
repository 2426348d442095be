/** Lists prefixes page by page, as a kube-apiserver does when it starts. */
import { fromLatin1, latin1 } from '../../src/base/bytes.ts';
import { KeyValue, KVService, RangeRequest, RangeResponse } from '../../src/pb/index.ts';
import { BenchError } from '../bench-error.ts';
import { ConnectionGroup, type Endpoint } from './connection-group.ts';
import { callOnce, LONG_STALL_MS } from './control-client.ts';
import type { WatchedPrefix } from './prefix-watches.ts';

export interface ListedPrefix extends WatchedPrefix {
  readonly valueBytes: number;
}

const PAGE_KEYS = 10_000;
const PAGE_BYTES = 32 * 1024 * 1024;

/**
 * Lists one prefix after the other, each at one revision, and returns the number of keys. Throws
 * BENCH_ANSWER unless the keys are in order, as many as the first page counted, and of the right size.
 */
export async function listPrefixes(task: {
  readonly endpoint: Endpoint;
  readonly prefixes: readonly ListedPrefix[];
}): Promise<number> {
  const group = new ConnectionGroup([task.endpoint], 1, LONG_STALL_MS);
  try {
    let keys = 0;
    for (const prefix of task.prefixes) keys += await listPrefix(group, prefix);
    return keys;
  } finally {
    group.close();
  }
}

async function listPrefix(group: ConnectionGroup, listed: ListedPrefix): Promise<number> {
  const { prefix, rangeEnd, valueBytes } = listed;
  const limit = Math.min(PAGE_KEYS, Math.ceil(PAGE_BYTES / valueBytes));
  const readPage = async (after: string, revision: number): Promise<RangeResponse> => {
    const key = fromLatin1(`${after}\0`);
    const body = RangeRequest.encode(RangeRequest.create({ key, rangeEnd, limit, revision }));
    return RangeResponse.decode(await callOnce(group, KVService.methods.Range.path, body));
  };
  const wrong = (text: string): BenchError =>
    new BenchError('BENCH_ANSWER', `List of ${prefix}: ${text}`);

  let page = await readPage(prefix, 0);
  const { count } = page;
  const revision = page.header?.revision ?? 0;
  let last = prefix;
  let keys = 0;
  for (;;) {
    for (const encoded of page.kvs) {
      const { key, value, modRevision } = KeyValue.decode(encoded);
      const name = latin1(key);
      if (name <= last) throw wrong(`${name} follows ${last}`);
      if (modRevision > revision) throw wrong(`${name} is newer than revision ${revision}`);
      if (value.length !== valueBytes) throw wrong(`${name} has ${value.length} bytes`);
      last = name;
    }
    keys += page.kvs.length;
    if (!page.more || page.kvs.length === 0) break;
    page = await readPage(last, revision);
  }
  if (keys !== count) throw wrong(`${keys} keys instead of ${count}`);
  return keys;
}
