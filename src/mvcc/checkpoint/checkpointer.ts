/** Writes checkpoints of the key index in the background, where they shorten a start. */
import type { Revision } from '../../base/ids.ts';
import { Bucket } from '../../base/ports/backend.ts';
import { Writer } from '../../pb/index.ts';
import type { RevisionState } from '../revision-state.ts';
import type { StoreOptions, StorePorts } from '../store-ports.ts';
import { type CheckpointHeader, encodeHeader, encodeRecords, HEADER_KEY } from './format.ts';
import { IndexWalk } from './index-walk.ts';

/** A checkpoint is replaced when the index has grown by this share. */
const GROWTH_SHARE = 1 / 32;

export interface CheckpointerOptions
  extends Pick<StoreOptions, 'sliceKeysMax' | 'checkpointKeysMin'> {
  /** The checkpoint from which the store was restored. */
  readonly loaded: CheckpointHeader | undefined;
  readonly shouldContinue: () => boolean;
}

export interface CheckpointAttempt {
  /** How many revisions were walked. */
  readonly records: number;
  /** Undefined if the checkpoint was aborted. */
  readonly revision: Revision | undefined;
}

export class Checkpointer {
  readonly #options: CheckpointerOptions;
  readonly #ports: StorePorts;
  readonly #revisions: RevisionState;
  #last: CheckpointHeader | undefined;

  constructor(options: CheckpointerOptions, ports: StorePorts, revisions: RevisionState) {
    this.#options = options;
    this.#ports = ports;
    this.#revisions = revisions;
    this.#last = options.loaded;
  }

  /** Writes a checkpoint if one is due. One call at a time. Rejects with FileError. */
  async update(): Promise<CheckpointAttempt | undefined> {
    const { backend, buffer } = this.#ports;
    const { current: revision, compact: compactRevision } = this.#revisions;
    const file = backend.checkpointFile;
    if (file === undefined || !this.#options.shouldContinue()) return undefined;
    if (this.#last !== undefined && compactRevision > this.#last.revision) {
      this.#last = undefined;
      await file.remove();
    }
    if (!this.#isDue) return undefined;
    const walk = new IndexWalk(this.#ports, revision);
    const fileChecksum = await file.write(this.#blocks(walk, revision), () => walk.isDone);
    const { keys, records } = walk;
    if (fileChecksum === undefined || !this.#options.shouldContinue()) {
      return { records, revision: undefined };
    }
    this.#last = { revision, compactRevision, keys, records, fileChecksum };
    buffer.put(Bucket.own, HEADER_KEY, encodeHeader(this.#last));
    return { records, revision };
  }

  get #isDue(): boolean {
    const { index, values } = this.#ports;
    // Keys with cached values do not count: only a start that scans the rows fills the cache.
    if (index.heldKeys - values.values < this.#options.checkpointKeysMin) return false;
    const last = this.#last;
    // The next compaction may pass the checkpoint's revision, and make it useless.
    if (last === undefined || this.#revisions.compact > last.compactRevision) return true;
    return index.heldRevisions > last.records * (1 + GROWTH_SHARE);
  }

  async *#blocks(walk: IndexWalk, revision: Revision): AsyncGenerator<Uint8Array> {
    const { sliceKeysMax, shouldContinue } = this.#options;
    const writer = new Writer();
    while (!walk.isDone && shouldContinue()) {
      await this.#ports.compactionPause();
      if (!shouldContinue() || this.#revisions.compact > revision) return;
      yield encodeRecords(walk.nextSlice(sliceKeysMax), writer);
    }
  }
}
