/** The messages between the main thread and a connection thread, other than the relay's batches. */
import type { MessagePort } from 'node:worker_threads';
import type { LogFields, Logger } from '../../base/ports/logger.ts';
import type { RelayPlan } from '../../grpc/index.ts';
import type { Config } from '../config/config.ts';
import type { CertificateFiles } from '../config/tls-config.ts';
import type { SharedMember } from '../member/state/shared-state.ts';
import type { ConnectionOrigin } from '../net/connection-origin.ts';
import { transferList } from '../platform/transfer-list.ts';
import type { HandoffSocket } from './socket-passing.ts';
import type { ThreadCounts } from './thread-counts.ts';

export interface ConnectionThreadData {
  readonly config: Config;
  readonly plan: RelayPlan;
  readonly member: SharedMember;
  readonly meeting: HandoffSocket;
  /** This thread's number from 1 on, and how many there are. */
  readonly number: number;
  readonly threads: number;
  /** The files that the client port presents, if it has TLS. */
  readonly certificate: CertificateFiles | undefined;
  /** The memory of the `MemoryBudget` of all threads. */
  readonly held: SharedArrayBuffer;
  /** One shared word: the connections of this thread. The main thread increments it, the thread decrements it. */
  readonly connections: Int32Array;
}

export type ToThread =
  | { readonly kind: 'count' }
  | { readonly kind: 'reload'; readonly config: Config }
  | { readonly kind: 'stop-accepting' }
  | { readonly kind: 'close'; readonly graceMs: number };

export type FromThread =
  | { readonly kind: 'counts'; readonly counts: ThreadCounts; readonly reads: number }
  | { readonly kind: 'http'; readonly port: MessagePort; readonly origin: ConnectionOrigin }
  | { readonly kind: 'audit'; readonly lines: string }
  | {
      readonly kind: 'log';
      readonly caller: 'etcd-ts' | 'rpc';
      readonly level: keyof Logger;
      readonly text: string;
      readonly fields: LogFields;
    }
  | { readonly kind: 'closed' };

export function postBatch(port: Pick<MessagePort, 'postMessage'>, batch: Uint8Array): void {
  port.postMessage(batch.buffer, transferList(batch));
}
