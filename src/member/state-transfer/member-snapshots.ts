/**
 * Snapshot transfer between members: attaches this member's state to an outgoing MsgSnap, and
 * stores the state that arrives with an incoming one.
 */
import { assert } from '../../base/assert.ts';
import type { LogIndex } from '../../base/ids.ts';
import type {
  OutgoingSnapshot,
  SnapshotExchange,
  SnapshotFormat,
} from '../../base/ports/peer-transport.ts';
import { utf8Bytes } from '../../base/utf8.ts';
import type { Message, SnapshotMetadata } from '../../pb/index.ts';
import { ServerError } from '../cluster/server-error.ts';
import { v2StoreJson } from '../cluster/v2-store-json.ts';
import { type ReceiveRowsPorts, receiveRows } from './receive-rows.ts';
import { type ReceiveSnapshotPorts, receiveSnapshot } from './receive-snapshot.ts';
import { placeOf } from './snapshot-facts.ts';
import type { StateSnapshot } from './state-snapshot.ts';

export interface SnapshotExchangePorts extends ReceiveSnapshotPorts, ReceiveRowsPorts {
  /** Pins this member's state. */
  readonly stateSnapshot: (format: SnapshotFormat) => Promise<StateSnapshot>;
  /** The last entry that this member has applied. */
  readonly appliedIndex: () => LogIndex;
  /** Awaited before a received snapshot is stored. Rejects if none may replace the state now. */
  readonly beforeReceive: (index: LogIndex) => Promise<void>;
}

export class MemberSnapshotExchange implements SnapshotExchange<Message> {
  readonly #ports: SnapshotExchangePorts;
  readonly #stopping = new AbortController();
  readonly #receiving = new Set<Promise<void>>();

  constructor(ports: SnapshotExchangePorts) {
    this.#ports = ports;
  }

  /** Snapshots the current state, which may be newer than `message`, and updates its metadata. */
  async open(message: Message, format: SnapshotFormat): Promise<OutgoingSnapshot<Message>> {
    const state = await this.#ports.stateSnapshot(format);
    try {
      const metadata = placeOf(state.facts);
      const data = utf8Bytes(v2StoreJson(state.membership));
      return {
        message: { ...message, snapshot: { data, metadata } },
        body: format === 'rows' ? withDigest(state) : state.chunks(),
        close: () => state.close(),
      };
    } catch (error) {
      await state.close();
      throw error;
    }
  }

  async save(
    message: Message,
    body: AsyncIterable<Uint8Array>,
    format: SnapshotFormat,
  ): Promise<void> {
    const { signal } = this.#stopping;
    signal.throwIfAborted();
    await this.#ports.beforeReceive(metadataOf(message).index);
    signal.throwIfAborted();
    // Remove earlier snapshots that were installed or that raft ignored, so they do not pile up.
    await this.#track(this.#ports.received.removeThrough(this.#ports.appliedIndex()));
    signal.throwIfAborted();
    if (format === 'bbolt') return receiveSnapshot(metadataOf(message), body, this.#ports);
    await this.#track(receiveRows(metadataOf(message), untilAborted(body, signal), this.#ports));
  }

  /** Makes {@link stop} wait for `work`. */
  #track(work: Promise<void>): Promise<void> {
    this.#receiving.add(work);
    return work.finally(() => this.#receiving.delete(work));
  }

  /**
   * Aborts the row streams that are arriving, and resolves when their backends are closed. Those
   * must not outlive the current backend, whose lock protects their directories.
   */
  async stop(): Promise<void> {
    this.#stopping.abort(new ServerError('SERVER_STOPPED', 'server stopped'));
    await Promise.allSettled(this.#receiving);
  }
}

async function* withDigest(state: StateSnapshot): AsyncGenerator<Uint8Array, void, undefined> {
  yield* state.chunks();
  yield state.digest();
}

/** Throws the signal's reason as soon as it is aborted, even while the sender is silent. */
async function* untilAborted(
  body: AsyncIterable<Uint8Array>,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array, void, undefined> {
  const chunks = body[Symbol.asyncIterator]();
  for (;;) {
    signal.throwIfAborted();
    let abort = (): void => undefined;
    const next = await new Promise<IteratorResult<Uint8Array>>((resolve, reject) => {
      abort = () => reject(signal.reason as Error);
      signal.addEventListener('abort', abort);
      chunks.next().then(resolve, reject);
    }).finally(() => signal.removeEventListener('abort', abort));
    if (next.done === true) return;
    yield next.value;
  }
}

function metadataOf({ snapshot }: Message): SnapshotMetadata {
  assert(snapshot !== undefined, 'a MsgSnap must have a snapshot');
  return snapshot.metadata;
}
