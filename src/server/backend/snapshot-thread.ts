import { setImmediate } from 'node:timers/promises';
import { assert, defined } from '../../base/assert.ts';
import { type Backend, BackendError } from '../../base/ports/backend.ts';
import type { Logger } from '../../base/ports/logger.ts';
import type { SnapshotFormat } from '../../base/ports/peer-transport.ts';
import type { Membership } from '../cluster/stored-membership.ts';
import { BackendSnapshot } from '../snapshot/backend-snapshot.ts';
import { SnapshotError } from '../snapshot/snapshot-error.ts';
import type { SnapshotFacts } from '../snapshot/snapshot-facts.ts';
import {
  SNAPSHOT_CHUNK_BYTES,
  type StateSnapshot,
  type TakeSnapshot,
} from '../snapshot/state-snapshot.ts';
import { BackendReaderThread, backendScript, ThreadStartError } from './backend-reader-thread.ts';
import { PackedBackend } from './rows/packed-backend.ts';
import {
  PART_BYTES,
  SNAPSHOT_THREAD_LIMITS,
  type SnapshotThreadMessage,
} from './snapshot-thread-messages.ts';

const SCRIPT = backendScript(new URL('./snapshot-thread-worker.js', import.meta.url));

type Thread = BackendReaderThread<SnapshotThreadMessage>;
type Opened = Extract<SnapshotThreadMessage, { kind: 'opened' }>;

/** Takes each snapshot in a new worker thread, or on the main thread if the worker cannot start. */
export function takeSnapshotInThread(logger: Logger): TakeSnapshot {
  return (backend, format) =>
    ThreadSnapshot.open(backend, format).catch((error: unknown) => {
      if (!(error instanceof ThreadStartError)) throw error;
      logger.warn('failed to start a thread for the snapshot; using the main thread', { error });
      return BackendSnapshot.open({ backend, yieldTurn: () => setImmediate() }, format);
    });
}

/** A snapshot that a worker thread produces. It fails if the backend is closed meanwhile. */
export class ThreadSnapshot implements StateSnapshot {
  readonly facts: SnapshotFacts;
  readonly membership: Membership;
  readonly sizeBytes: number;
  readonly #thread: Thread;
  readonly #chunkBytes: number;
  #digest: Uint8Array | undefined;

  private constructor(
    thread: Thread,
    { facts, membership, sizeBytes }: Opened,
    chunkBytes: number,
  ) {
    this.#chunkBytes = chunkBytes;
    this.#thread = thread;
    this.facts = facts;
    this.membership = membership;
    this.sizeBytes = sizeBytes;
  }

  /** Starts a point-in-time snapshot of the backend. Implements {@link TakeSnapshot}. */
  static async open(
    this: void,
    backend: Backend,
    format: SnapshotFormat = 'bbolt',
  ): Promise<ThreadSnapshot> {
    assert(backend instanceof PackedBackend, 'the backend of a worker thread must be on disk');
    const options = {
      script: SCRIPT,
      name: 'snapshot',
      data: { format },
      limits: SNAPSHOT_THREAD_LIMITS,
    };
    const thread: Thread = new BackendReaderThread(backend, options);
    try {
      assert(
        (await thread.receive()).kind === 'started',
        "the thread's first message must be `started`",
      );
      const opened = throwIfFailed(await thread.receive());
      assert(opened.kind === 'opened', 'the thread must send `opened` before any part');
      return new ThreadSnapshot(
        thread,
        opened,
        format === 'rows' ? PART_BYTES : SNAPSHOT_CHUNK_BYTES,
      );
    } catch (error) {
      await thread.release();
      throw error;
    }
  }

  /**
   * Yields the chunks of the snapshot file. Buffers are returned to the worker for reuse: with a
   * new buffer for each part, V8 would run a full GC in both threads ten times a second.
   */
  async *chunks(): AsyncGenerator<Uint8Array, void, undefined> {
    let previous: Uint8Array | undefined;
    for (;;) {
      const message = throwIfFailed(await this.#thread.receive());
      if (message.kind === 'ended') {
        this.#digest = message.digest;
        return;
      }
      assert(message.kind === 'part', 'the thread must send only parts until the snapshot ends');
      const { bytes } = message;
      for (let at = 0; at < bytes.length; at += this.#chunkBytes) {
        yield bytes.subarray(at, at + this.#chunkBytes);
      }
      // A short part is the last: the worker needs no more buffers, and `previous` may be in use.
      const isReusable = previous !== undefined && bytes.length === PART_BYTES;
      if (isReusable) this.#thread.acknowledge(previous?.buffer as ArrayBuffer);
      previous = bytes;
    }
  }

  digest(): Uint8Array {
    return defined(this.#digest, 'the file must be read to its end before its digest is used');
  }

  close(): Promise<void> {
    return this.#thread.release();
  }
}

function throwIfFailed(
  message: SnapshotThreadMessage,
): Exclude<SnapshotThreadMessage, { kind: 'failed' }> {
  if (message.kind !== 'failed') return message;
  throw message.of === 'backend'
    ? new BackendError(message.code, message.text)
    : new SnapshotError(message.code, message.text);
}
