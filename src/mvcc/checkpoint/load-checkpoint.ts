/** Loads a checkpoint into an empty key index. */
import type { Revision } from '../../base/ids.ts';
import { Bucket } from '../../base/ports/backend.ts';
import { runSteps } from '../../base/steps.ts';
import { Reader } from '../../pb/index.ts';
import { isTombstone, subOf } from '../index/revision-tag.ts';
import { NO_SLOT } from '../key-index.ts';
import type { StorePorts } from '../store-ports.ts';
import {
  type CheckpointHeader,
  type CheckpointRecord,
  decodeHeader,
  HEADER_KEY,
  readRecord,
} from './format.ts';

/**
 * Returns the header of the checkpoint that was loaded, without the revisions that a compaction at
 * `compactRev` removes. Returns undefined, and leaves the index empty, if there is none, if it is
 * corrupt, or if that compaction has passed it: the deletes in between may have left no row.
 */
export async function loadCheckpoint(
  ports: StorePorts,
  compactRev: Revision,
  onProgress: (header: CheckpointHeader) => void,
): Promise<CheckpointHeader | undefined> {
  const { backend, index } = ports;
  const file = backend.checkpointFile;
  if (file === undefined) return undefined;
  const row = backend.getSync(Bucket.own, HEADER_KEY);
  const header = row && decodeHeader(row);
  const isCurrent = header !== undefined && compactRev <= header.revision;
  const blocks = isCurrent ? await file.read(header.fileChecksum) : undefined;
  if (header === undefined || blocks === undefined) {
    await file.remove();
    return undefined;
  }
  runSteps(index.reserve(header.keys));
  const loader = new RecordLoader(ports, compactRev);
  for await (const block of blocks) {
    for (const reader = new Reader(block); !reader.done; ) loader.add(readRecord(reader));
    onProgress(header);
  }
  loader.endKey();
  return header;
}

class RecordLoader {
  readonly #ports: StorePorts;
  readonly #compactRev: Revision;
  /** The newest record of the current key. */
  #newest: CheckpointRecord | undefined;
  /** The main revision and the tag of each revision that the current key keeps, from new to old. */
  readonly #kept: number[] = [];
  /** Whether the current key's further revisions are compacted. */
  #isCut = false;

  constructor(ports: StorePorts, compactRev: Revision) {
    this.#ports = ports;
    this.#compactRev = compactRev;
  }

  endKey(): void {
    const { index, leases } = this.#ports;
    const kept = this.#kept;
    if (this.#newest === undefined || kept.length === 0) return;
    const { key, createMain, version, rowBytes, lease } = this.#newest;
    let slot = NO_SLOT;
    while (kept.length > 0) {
      const tag = kept.pop() as number;
      const main = kept.pop() as number;
      const revision = { main, sub: subOf(tag), tombstone: isTombstone(tag), createMain, version };
      slot =
        slot === NO_SLOT ? index.restoreNew(key, revision) : index.restoreAt(slot, key, revision);
    }
    index.setRowBytes(slot, rowBytes);
    if (lease !== 0n && leases.exists(lease)) leases.attach(lease, slot, key);
  }

  add(record: CheckpointRecord): void {
    const { key, main, tag } = record;
    if (key.length > 0) {
      this.endKey();
      this.#newest = record;
      this.#isCut = false;
    }
    if (this.#isCut) return;
    // MVCC-I7: only the revision that is visible at the compact revision stays.
    this.#isCut = main <= this.#compactRev;
    if (main >= this.#compactRev || !isTombstone(tag)) this.#kept.push(main, tag);
  }
}
