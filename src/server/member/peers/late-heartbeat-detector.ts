/**
 * Watches whether a leader sends its heartbeats in time. A late one is a sign of a disk, or of a
 * process, that is too slow for the cluster.
 */
import type { MemberId } from '../../../base/ids.ts';
import type { Clock } from '../../../base/ports/clock.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import { type Message, MessageType } from '../../../pb/index.ts';
import { hexId } from '../../cluster/member.ts';

/** Intervals between two heartbeats to a member from which on the second one counts as late. */
const LATE_INTERVALS = 2;

export class LateHeartbeatDetector {
  /** Number of heartbeats that were sent too late. */
  late = 0;
  readonly #intervalMs: number;
  readonly #ports: { readonly clock: Clock; readonly logger: Logger };
  /** When each member was sent its last heartbeat. */
  readonly #sentMs = new Map<MemberId, number>();

  constructor(intervalMs: number, ports: { readonly clock: Clock; readonly logger: Logger }) {
    this.#intervalMs = intervalMs;
    this.#ports = ports;
  }

  /** To be called with all messages that go out, at that moment. */
  sent(messages: readonly Message[]): void {
    for (const { type, to } of messages) if (type === MessageType.MsgHeartbeat) this.#heartbeat(to);
  }

  /** Forgets all heartbeats. To be called when the leader has changed, or its term. */
  reset(): void {
    this.#sentMs.clear();
  }

  #heartbeat(to: MemberId): void {
    const { clock, logger } = this.#ports;
    const nowMs = clock.monotonicMs();
    const lastMs = this.#sentMs.get(to) ?? nowMs;
    this.#sentMs.set(to, nowMs);
    const expectedMs = LATE_INTERVALS * this.#intervalMs;
    const exceededMs = nowMs - lastMs - expectedMs;
    if (exceededMs <= 0) return;
    this.late++;
    logger.warn(
      'leader failed to send out heartbeat on time; took too long, leader is overloaded likely from slow disk',
      {
        to: hexId(to),
        'heartbeat-interval': `${this.#intervalMs}ms`,
        'expected-duration': `${expectedMs}ms`,
        'exceeded-duration': `${exceededMs}ms`,
      },
    );
  }
}
