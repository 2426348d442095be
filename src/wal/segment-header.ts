import { HardState } from '../pb/index.ts';
import { RecordType } from './record.ts';
import type { RecordFramer } from './record-framer.ts';

/** Size at which a segment is cut, and to which a new segment is preallocated. */
export const SEGMENT_BYTES = 64_000_000;

/**
 * Adds the records that start every segment: crc, metadata, and the hard state unless it is empty.
 */
export function addSegmentHeader(
  framer: RecordFramer,
  header: { readonly metadata: Uint8Array; readonly hardState: HardState },
): void {
  framer.addCrc();
  framer.add(RecordType.metadata, header.metadata);
  if (!isEmptyHardState(header.hardState)) {
    framer.add(RecordType.state, HardState.encode(header.hardState));
  }
}

/** Like etcd's `IsEmptyHardState`. An empty hard state is never written. */
export function isEmptyHardState(state: HardState): boolean {
  return state.term === 0 && state.vote === 0n && state.commit === 0;
}
