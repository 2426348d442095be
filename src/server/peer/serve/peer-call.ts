import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Clock } from '../../../base/ports/clock.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import type { SnapshotExchange } from '../../../base/ports/peer-transport.ts';
import type { Scheduler } from '../../../base/ports/scheduler.ts';
import type { Message } from '../../../pb/index.ts';
import type { HttpPeerTransport } from '../http-peer-transport.ts';
import type { PeerServices } from './peer-services.ts';

export interface PeerHandlerPorts {
  readonly transport: HttpPeerTransport;
  readonly snapshots: SnapshotExchange<Message>;
  readonly services: PeerServices;
  /**
   * Handles an etcd-ts extension request from a peer. Resolves to undefined for an unknown name.
   */
  readonly handleExtensionRpc?: (name: string, body: Uint8Array) => Promise<Uint8Array | undefined>;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly logger: Logger;
  /** Receives exceptions that escape a handler, after the request's connection is destroyed. */
  readonly onHandlerError: (error: unknown, path: string) => void;
}

/** One request on the peer port, its response, and the dependencies of the handlers. */
export interface PeerCall extends PeerHandlerPorts {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly path: string;
}
