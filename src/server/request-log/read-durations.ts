/** Measures reads of clients, waiting included; requests that write are measured where they end. */
import type { CallRecorder } from '../../grpc/index.ts';
import type { RequestMeters } from '../meters/request-meters.ts';

const MEASURED = { range: 'range', txn: 'readonlyTxn' } as const;

export function readDurations(meters: Pick<RequestMeters, 'ended'>): CallRecorder {
  return (calls, endMs) => {
    for (const { reads, failure, startMs, readyMs = endMs } of calls) {
      if (reads !== undefined)
        meters.ended(MEASURED[reads], failure === undefined, readyMs - startMs);
    }
  };
}
