import { ClosedLoop } from '../load/closed-loop.ts';
import { ConnectionGroup, type Endpoint } from '../load/connection-group.ts';
import { RequestSet, type RequestSource } from '../load/request-set.ts';
import { KeySpace } from './key-space.ts';
import { batchRequests } from './requests.ts';
import type { LoadOptions } from './workload.ts';

/** Below the default --max-txn-ops of 128. */
const BATCH_KEYS_MAX = 100;
/** Below the default --max-request-bytes of 1.5 MiB. */
const BATCH_BYTES = 512 * 1024;
const STREAMS = 8;
/** Encoded at a time: the keys may be more than fit in memory. */
const ENCODED_BATCHES = 128;

/** How many keys of `bytes` each one transaction writes. */
export function keysPerBatch(bytes: number, batchBytes = BATCH_BYTES): number {
  return Math.max(1, Math.min(BATCH_KEYS_MAX, Math.floor(batchBytes / bytes)));
}

/** Writes all present keys, in transactions. Returns how many writes the revision has grown by. */
export async function preload(
  endpoints: readonly Endpoint[],
  options: LoadOptions,
): Promise<number> {
  const batch = keysPerBatch(options.keyBytes + options.valueBytes);
  const build = batchRequests(new KeySpace(options), batch);
  const batches = Math.ceil(options.keys / batch);
  const group = new ConnectionGroup(endpoints, 1);
  let writes = 0;
  try {
    for (let from = 0; from < batches; from += ENCODED_BATCHES) {
      const count = Math.min(ENCODED_BATCHES, batches - from);
      const set = new RequestSet(count, (index) => build(from + index));
      writes += await new ClosedLoop(group, STREAMS, set).run(count);
    }
    return writes;
  } finally {
    group.close();
  }
}

/** Makes so many of the requests before what is measured. Returns how many writes that were. */
export async function writePuts(
  endpoints: readonly Endpoint[],
  puts: RequestSource,
  count: number,
  { connections, clients }: Pick<LoadOptions, 'connections' | 'clients'>,
): Promise<number> {
  const group = new ConnectionGroup(endpoints, connections);
  try {
    return await new ClosedLoop(group, clients, puts).run(count);
  } finally {
    group.close();
  }
}
