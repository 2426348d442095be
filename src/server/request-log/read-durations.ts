/** Records the latency of client reads, including waits. Writes are measured on their own path. */
import type { CallRecorder } from '../../grpc/index.ts';
import type { RequestMeters } from '../../member/meters/request-meters.ts';

const MEASURED = { range: 'range', txn: 'readonlyTxn' } as const;

export function readDurations(meters: Pick<RequestMeters, 'ended'>): CallRecorder {
  return (calls, endMs) => {
    for (const { reads, failure, startMs, readyMs = endMs } of calls) {
      if (reads !== undefined)
        meters.ended(MEASURED[reads], failure === undefined, readyMs - startMs);
    }
  };
}
