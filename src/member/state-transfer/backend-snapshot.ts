/** Creates a snapshot from a pinned view of a backend, on the calling thread. */
import { createHash } from 'node:crypto';
import { assert, defined } from '../../base/assert.ts';
import { equalBytes } from '../../base/bytes.ts';
import { type Backend, type BackendView, Bucket, NAMED_BUCKETS } from '../../base/ports/backend.ts';
import type { SnapshotFormat } from '../../base/ports/peer-transport.ts';
import { utf8Bytes } from '../../base/utf8.ts';
import { type BboltPlan, BboltWriter } from '../../bbolt/index.ts';
import { allRows, type Membership, storedMembership } from '../cluster/stored-membership.ts';
import { backendSource } from './backend-source.ts';
import { freshChunk, inChunks, type NewChunk } from './chunks.ts';
import { encodeRows, RowChecksum } from './row-stream.ts';
import { FACT_KEYS, readFacts, type SnapshotFacts } from './snapshot-facts.ts';
import { SNAPSHOT_CHUNK_BYTES, type StateSnapshot } from './state-snapshot.ts';

/**
 * Rows read per event loop turn, fewer if they are large. Four times as many would lengthen the
 * turns and also slow down the whole snapshot.
 */
const SLICE_ROWS = 128;
/** Finished pages are yielded once they reach this size, even in the middle of a slice. */
const YIELD_BYTES: number = 1 << 20;

export interface BackendSnapshotPorts {
  readonly backend: Pick<Backend, 'view' | 'scan' | 'getMany'>;
  readonly yieldTurn: () => Promise<void>;
}

/** A pinned view and its metadata. `plan` is the bbolt layout, undefined for a row stream. */
interface Pinned {
  readonly view: BackendView;
  readonly facts: SnapshotFacts;
  readonly membership: Membership;
  readonly plan: BboltPlan | undefined;
}

export class BackendSnapshot implements StateSnapshot {
  readonly facts: SnapshotFacts;
  readonly membership: Membership;
  readonly sizeBytes: number;
  readonly #ports: BackendSnapshotPorts;
  readonly #view: BackendView;
  readonly #plan: BboltPlan | undefined;
  #digest: Uint8Array | undefined;
  #isClosed = false;

  private constructor(ports: BackendSnapshotPorts, { view, facts, membership, plan }: Pinned) {
    this.#ports = ports;
    this.#view = view;
    this.#plan = plan;
    this.facts = facts;
    this.membership = membership;
    this.sizeBytes = plan === undefined ? 0 : plan.pages * plan.pageBytes;
  }

  /** Pins the state of the backend, and measures it for a bbolt file; see `TakeSnapshot`. */
  static async open(
    ports: BackendSnapshotPorts,
    format: SnapshotFormat = 'bbolt',
  ): Promise<BackendSnapshot> {
    const { backend } = ports;
    const view = backend.view();
    try {
      const meta = await allRows(backend, Bucket.meta, view);
      const valueOf = (key: Uint8Array) => meta.find((row) => equalBytes(row.key, key))?.value;
      const facts = readFacts(FACT_KEYS.map(valueOf));
      const membership = await storedMembership(backend, view);
      const plan = format === 'bbolt' ? await measureLayout(ports, view) : undefined;
      return new BackendSnapshot(ports, { view, facts, membership, plan });
    } catch (error) {
      await view.close();
      throw error;
    }
  }

  /**
   * Yields the snapshot in chunks of `chunkBytes`, in buffers from `newChunk`. A job thread
   * passes a larger size, and recycles its buffers.
   */
  async *chunks(
    chunkBytes: number = SNAPSHOT_CHUNK_BYTES,
    newChunk: NewChunk = freshChunk,
  ): AsyncGenerator<Uint8Array, void, undefined> {
    assert(!this.#isClosed, 'a snapshot must not be read after it is closed');
    const [ports, view, plan] = [this.#ports, this.#view, this.#plan];
    const digest = plan === undefined ? new RowChecksum() : createHash('sha256');
    const bytes =
      plan === undefined
        ? encodeRows(backendSource(ports.backend, { view, isTransient: true }), ports.yieldTurn)
        : streamPages(ports, view, plan);
    for await (const chunk of inChunks(bytes, chunkBytes, newChunk)) {
      digest.update(chunk);
      yield chunk;
    }
    this.#digest = new Uint8Array(digest.digest());
  }

  digest(): Uint8Array {
    return defined(this.#digest, 'the file must be read to its end before its digest is used');
  }

  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    await this.#view.close();
  }
}

/** The first pass: computes the file's layout, which the meta pages at its start must contain. */
async function measureLayout(ports: BackendSnapshotPorts, view: BackendView): Promise<BboltPlan> {
  const writer = BboltWriter.measuring();
  const slices = putRows(writer, ports, view);
  while ((await slices.next()).done !== true);
  return writer.end();
}

async function* streamPages(
  ports: BackendSnapshotPorts,
  view: BackendView,
  plan: BboltPlan,
): AsyncGenerator<Uint8Array[], void, undefined> {
  const writer = BboltWriter.streaming(plan);
  yield* putRows(writer, ports, view);
  writer.end();
  yield writer.take();
}

/** Feeds all rows to `writer`. Yields its pending output, which is valid until the next is requested. */
async function* putRows(
  writer: BboltWriter,
  { backend, yieldTurn }: BackendSnapshotPorts,
  view: BackendView,
): AsyncGenerator<Uint8Array[], void, undefined> {
  for (const [name, bucket] of NAMED_BUCKETS) {
    writer.beginBucket(utf8Bytes(name));
    const cursor = backend.scan({ bucket, view, isTransient: true });
    try {
      for (;;) {
        const rows = await cursor.next(SLICE_ROWS);
        if (rows.length === 0) break;
        for (const { key, value } of rows) {
          writer.put(key, value);
          if (writer.pendingBytes >= YIELD_BYTES) yield writer.take();
        }
        yield writer.take();
        writer.reuseBuffers();
        await yieldTurn();
      }
    } finally {
      await cursor.close();
    }
  }
}
