/**
 * The control messages between the main thread and a connection thread. They share the worker's
 * port with the relay's batches, which are posted as {@link PostedBatch}es, so the two are ordered.
 */
import type { Socket } from 'node:net';
import type { MessagePort, Transferable } from 'node:worker_threads';
import type { Chunks } from '../../base/chunks.ts';
import type { ErrorScope, LineLevel, LogFields } from '../../base/ports/logger.ts';
import type { RelayPlan } from '../../grpc/index.ts';
import type { Config } from '../../member/config/config.ts';
import type { CertificateFiles } from '../../member/config/tls/tls-config.ts';
import type { SharedMember } from '../../member/runtime/state/thread-mirror.ts';
import type { ClientRow } from '../../pb/index.ts';
import type { ConnectionOrigin } from '../net/connection-origin.ts';
import { transferAll, transferList } from '../platform/workers/transfer-list.ts';
import type { ThreadCounts } from './thread-counts.ts';

/** The `workerData` of a connection thread. */
export interface ConnectionThreadData {
  readonly config: Config;
  readonly plan: RelayPlan;
  readonly member: SharedMember;
  /** This thread's number, from 1 to `threads`. */
  readonly number: number;
  readonly threads: number;
  /** The certificate files of the client listeners; undefined without TLS. */
  readonly certificate: CertificateFiles | undefined;
  /**
   * The shared memory of the `MemoryBudget`, which bounds the connection buffers of all threads.
   */
  readonly held: SharedArrayBuffer;
  /**
   * One shared word: this thread's open connections. The main thread increments it when it passes a
   * socket, so that load balancing sees sockets in transit; the thread decrements it on close.
   */
  readonly connections: Int32Array;
}

/** Each `count` gets one `counts` in response, `list` gets any number of `rows` and then `listed`, and `close` gets `closed`. */
export type ToThread =
  | { readonly kind: 'socket'; readonly socket: Socket; readonly point: number }
  | { readonly kind: 'count' }
  | { readonly kind: 'list' }
  | { readonly kind: 'disconnect'; readonly id: string }
  | { readonly kind: 'reload'; readonly config: Config }
  | { readonly kind: 'stop-accepting' }
  | { readonly kind: 'close'; readonly graceMs: number };

/**
 * `counts` carries metric deltas, and in `reads` the reads served on the fast path. `http` opens a
 * `PortSocket` to the main thread's HTTP server. `audit`, `log` and `contained` carry lines for the main thread
 * to write. `pages` returns the pages of responses that have been sent. After `closed`, the main thread terminates the worker.
 */
export type FromThread =
  | { readonly kind: 'counts'; readonly counts: ThreadCounts; readonly reads: number }
  | { readonly kind: 'rows'; readonly rows: ClientRow[] }
  | { readonly kind: 'listed' }
  | {
      readonly kind: 'http';
      readonly port: MessagePort;
      readonly origin: Omit<ConnectionOrigin, 'meter'>;
      readonly id: string | undefined;
    }
  | { readonly kind: 'pages'; readonly pages: readonly ArrayBuffer[] }
  | { readonly kind: 'audit'; readonly lines: string }
  | {
      readonly kind: 'log';
      readonly caller: 'etcd-ts' | 'rpc';
      readonly level: LineLevel;
      readonly text: string;
      readonly fields: LogFields;
    }
  | {
      readonly kind: 'contained';
      readonly scope: ErrorScope;
      readonly error: unknown;
      readonly fields: LogFields | undefined;
    }
  | { readonly kind: 'closed' };

/** A relay batch, alone or with its attached chunks. */
export type PostedBatch = ArrayBuffer | [batch: ArrayBuffer, chunks: Chunks];

/** Posts a relay batch, which must span its whole buffer. Neither it nor `chunks` may be used afterwards. */
export function postBatch(
  port: { postMessage(message: unknown, transfer: Transferable[]): void },
  batch: Uint8Array,
  chunks?: Chunks,
): void {
  if (chunks === undefined) return port.postMessage(batch.buffer, transferList(batch));
  port.postMessage(
    [batch.buffer, chunks],
    transferAll(chunks.map(({ buffer }) => buffer as ArrayBuffer)),
  );
}
