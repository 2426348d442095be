/**
 * Lists the key index as of one revision, in slices between which the store keeps changing.
 *
 * Later revisions are left out. A key that has one gets its newest columns and lease, which is
 * harmless: a start replays the later rows, and each replaces those of its key. A compaction up to
 * the walk's revision may remove revisions meanwhile, since a start applies it to the records anyway.
 */
import { EMPTY_BYTES, equalBytes } from '../../base/bytes.ts';
import type { Revision } from '../../base/ids.ts';
import type { Slot } from '../key-index.ts';
import { SLICE_BYTES_MAX } from '../range/range-scan.ts';
import type { StorePorts } from '../store-ports.ts';
import type { CheckpointRecord } from './format.ts';

type WalkPorts = Pick<StorePorts, 'index' | 'leases'>;

export class IndexWalk {
  keys = 0;
  records = 0;
  readonly #ports: WalkPorts;
  readonly #revision: Revision;
  /** The key at which the next slice begins; undefined at the end. */
  #from: Uint8Array | undefined = EMPTY_BYTES;
  /** Set if the last slice ended within the history of `#from`: the revision to continue at. */
  #resumeAt: Revision | undefined;

  constructor(ports: WalkPorts, revision: Revision) {
    this.#ports = ports;
    this.#revision = revision;
  }

  get isDone(): boolean {
    return this.#from === undefined;
  }

  /** The next records: about `recordsMax`, or fewer, from at most that many keys. */
  nextSlice(recordsMax: number): CheckpointRecord[] {
    const { index } = this.#ports;
    const start = this.#from ?? EMPTY_BYTES;
    const slots: Slot[] = [];
    this.#from = index.walk({ start, end: undefined }, recordsMax, (slot) => slots.push(slot));
    let resumeAt = this.#resumeAt;
    this.#resumeAt = undefined;
    const records: CheckpointRecord[] = [];
    let keyBytes = 0;
    for (const slot of slots) {
      const key = index.key(slot);
      if (records.length < recordsMax && keyBytes < SLICE_BYTES_MAX) {
        // A compaction may have removed the key at which the last slice ended.
        if (resumeAt !== undefined && !equalBytes(key, start)) resumeAt = undefined;
        const limit = recordsMax - records.length;
        this.#resumeAt = this.#addRevisions({ slot, key, resumeAt, limit }, records);
        keyBytes += key.length;
        if (this.#resumeAt === undefined) continue;
      }
      this.#from = key;
      break;
    }
    this.records += records.length;
    return records;
  }

  /** Returns the revision to continue at, if the key has more than `limit` to add. */
  #addRevisions(
    { slot, key, resumeAt, limit }: KeyPart,
    records: CheckpointRecord[],
  ): Revision | undefined {
    const { index, leases } = this.#ports;
    let isNewest = resumeAt === undefined;
    return index.walkRevisions(slot, { upTo: resumeAt ?? this.#revision, limit }, (main, tag) => {
      records.push({
        key: isNewest ? key : EMPTY_BYTES,
        main,
        tag,
        createMain: index.createMain(slot),
        version: index.version(slot),
        rowBytes: index.rowBytes(slot),
        lease: leases.leaseOf(slot),
      });
      if (isNewest) this.keys++;
      isNewest = false;
    });
  }
}

interface KeyPart {
  readonly slot: Slot;
  readonly key: Uint8Array;
  readonly resumeAt: Revision | undefined;
  readonly limit: number;
}
