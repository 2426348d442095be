import { assert } from '../base/assert.ts';
import type { LogIndex } from '../base/ids.ts';
import { Entry, HardState, Reader, Writer } from '../pb/index.ts';
import { RecordType } from './record.ts';
import { isEmptyHardState } from './segment-header.ts';

/**
 * Records that must become durable together, encoded so that they can be transferred to another
 * thread.
 */
export interface WalBatch {
  /** Per record: type and data length as varints, then the data. Only a long batch owns its ArrayBuffer. */
  readonly bytes: Uint8Array;
  /** Index of the last entry; 0 when there is none. */
  readonly lastIndex: LogIndex;
  /** Requests a sync even if the batch changes only the commit index. */
  readonly mustSync?: boolean;
}

/** Upper bound on the size of a record, excluding the entry's data. */
const RECORD_OVERHEAD_BYTES = 40;

const writer = new Writer();

/**
 * Encodes what one Ready needs persisted: the new entries (contiguous; the first may overwrite
 * earlier ones) and the hard state, if it changed. The hard state comes last, because its commit
 * index may refer to these entries.
 */
export function encodeBatch(entries: readonly Entry[], hardState?: HardState): WalBatch {
  writer.reset();
  writer.expect(
    entries.reduce((sum, { data }) => sum + (data?.length ?? 0) + RECORD_OVERHEAD_BYTES, 0),
  );
  // The writer fills its buffer from the end, so that lengths are known when they are written.
  if (hardState !== undefined && !isEmptyHardState(hardState)) {
    HardState.write(hardState, writer);
    writer.delimit(0);
    writer.uint32(RecordType.state);
  }
  for (let i = entries.length - 1; i >= 0; i--) {
    const entry = entries[i] as Entry;
    const next = entries[i + 1];
    assert(
      next === undefined || next.index === entry.index + 1,
      'entry indexes must be consecutive',
    );
    const mark = writer.length;
    Entry.write(entry, writer);
    writer.delimit(mark);
    writer.uint32(RecordType.entry);
  }
  return { bytes: writer.finishBrief(), lastIndex: entries.at(-1)?.index ?? 0 };
}

/** Calls `visit` for each record; `data` is a view of the batch. */
export function visitBatch(batch: WalBatch, visit: (type: number, data: Uint8Array) => void): void {
  const reader = new Reader(batch.bytes);
  while (!reader.done) {
    const type = reader.uint32();
    visit(type, reader.bytes());
  }
}
