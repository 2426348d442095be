import type { LoadOptions } from '../../../bench/workloads/workload.ts';

/** A load that is over at once. */
export const SMALL_LOAD: LoadOptions = {
  connections: 2,
  clients: 10,
  keys: 200,
  keyBytes: 32,
  valueBytes: 64,
  rangeKeys: 30,
  watchers: 10,
};
