/** Reads one long range again and again. */
import { KVService, RangeRequest } from '../../src/pb/index.ts';
import { ClosedLoop } from './closed-loop.ts';
import { ConnectionGroup, type Endpoint } from './connection-group.ts';
import { type RequestKind, RequestSet } from './request-set.ts';
import { checkKeys } from './responses.ts';

export interface LongRange {
  readonly key: Uint8Array;
  readonly rangeEnd: Uint8Array;
  /** In it. */
  readonly keys: number;
  readonly valueBytes: number;
}

/** Reads until `msMin` have passed, at least once; returns how often. Throws BENCH_ANSWER. */
export async function readRange(task: {
  readonly endpoint: Endpoint;
  readonly range: LongRange;
  readonly msMin: number;
}): Promise<number> {
  const { key, rangeEnd, keys, valueBytes } = task.range;
  const kind: RequestKind = {
    path: KVService.methods.Range.path,
    writes: false,
    streaming: false,
    check: checkKeys(keys, valueBytes),
  };
  const body = RangeRequest.encode(RangeRequest.create({ key, rangeEnd }));
  const group = new ConnectionGroup([task.endpoint], 1);
  const loop = new ClosedLoop(group, 1, new RequestSet(1, () => ({ kind, body })));
  const startedAtMs = performance.now();
  try {
    for (let reads = 1; ; reads++) {
      await loop.run(1);
      if (performance.now() - startedAtMs >= task.msMin) return reads;
    }
  } finally {
    group.close();
  }
}
