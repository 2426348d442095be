/** Tracks whether a peer is active, and since when, based on the latest success or failure. */

import type { BoundedLog } from '../../base/bounded-log.ts';
import type { MemberId } from '../../base/ids.ts';
import type { Clock } from '../../base/ports/clock.ts';
import type { Logger } from '../../base/ports/logger.ts';
import { hexId } from '../../member/cluster/member.ts';
import type { PeerCounters } from './peer-meters.ts';
import { STREAM_KINDS } from './wire/stream-codec.ts';

/** A failure of the connection to a peer. The fields make up etcd's log message. */
export interface PeerFailure {
  readonly action: 'dial' | 'read' | 'write' | 'heartbeat' | 'post';
  /** The name of a stream, `pipeline` or `sendMsgSnap`. */
  readonly source: string;
  readonly reason: string;
}

export interface PeerStatusPorts {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly boundedLog: BoundedLog;
  readonly becameActive: (id: MemberId) => void;
  readonly gone: (id: MemberId) => void;
}

export class PeerStatus {
  /** What the peer announced on its latest stream, in either direction. */
  supportsFailover = false;
  /** Called when the peer becomes active, and when a stream opens. */
  onContact: (() => void) | undefined;
  lastError: string | undefined;
  readonly #id: MemberId;
  readonly #counters: PeerCounters;
  readonly #ports: PeerStatusPorts;
  #activeSinceMs: number | undefined;
  /** Open streams, whichever side has dialled them. */
  #openStreams = 0;
  /** What has happened since a stream last opened. `absent` also holds before the first one. */
  #presence: 'connected' | 'dial failed' | 'absent' = 'absent';

  constructor(id: MemberId, counters: PeerCounters, ports: PeerStatusPorts) {
    this.#id = id;
    this.#counters = counters;
    this.#ports = ports;
  }

  /** The monotonic time at which the peer became active; undefined while it is inactive. */
  get activeSinceMs(): number | undefined {
    return this.#activeSinceMs;
  }

  get isActive(): boolean {
    return this.#activeSinceMs !== undefined;
  }

  /** Nothing arrives from the peer, and nothing reaches it. */
  get isDown(): boolean {
    return !this.isActive && this.#openStreams === 0;
  }

  /** See `PeerTransport.isFullyStreamed`. */
  get isFullyStreamedOrDown(): boolean {
    if (this.#openStreams === 0) return !this.isActive;
    return this.supportsFailover && this.#openStreams >= 2 * STREAM_KINDS.length;
  }

  activate(): void {
    if (this.isActive) return;
    this.#activeSinceMs = this.#ports.clock.monotonicMs();
    this.#counters.isActive = true;
    this.#ports.boundedLog.info('peer became active', { 'peer-id': hexId(this.#id) });
    this.#ports.becameActive(this.#id);
    this.onContact?.();
  }

  deactivate({ action, source, reason }: PeerFailure): void {
    const id = hexId(this.#id);
    const fields = {
      'peer-id': id,
      error: `failed to ${action} ${id} on ${source} (${reason})`,
    };
    this.lastError = fields.error;
    if (!this.isActive) {
      this.#ports.logger.debug('peer deactivated again', fields);
      return;
    }
    this.#activeSinceMs = undefined;
    this.#counters.isActive = false;
    this.#counters.disconnected++;
    this.#ports.boundedLog.warn('peer became inactive (message send to peer failed)', fields);
  }

  streamOpened(): void {
    this.#openStreams++;
    this.#presence = 'connected';
    this.onContact?.();
  }

  streamClosed(): void {
    this.#openStreams--;
    this.#reportIfGone();
  }

  /** A dial has failed for another reason than a timeout. */
  dialFailed(): void {
    if (this.#presence === 'connected') this.#presence = 'dial failed';
    this.#reportIfGone();
  }

  /** Marks a removed peer as inactive, without counting or logging a failure. */
  forget(): void {
    this.#activeSinceMs = undefined;
    this.#counters.isActive = false;
    this.#presence = 'absent';
  }

  /**
   * A proxy in front of the peer can fail alone, but only the peer's exit also closes the streams
   * that it has dialled. Reports once: a leader behind a firewall may still POST its heartbeats.
   */
  #reportIfGone(): void {
    if (this.#openStreams > 0 || this.#presence !== 'dial failed') return;
    this.#presence = 'absent';
    this.#ports.gone(this.#id);
  }
}
