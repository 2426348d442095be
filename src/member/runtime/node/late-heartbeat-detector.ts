/**
 * Detects that a leader sends its heartbeats late, and logs etcd's warning. A late heartbeat is a
 * sign of a slow disk or an overloaded process.
 */
import type { MemberId } from '../../../base/ids.ts';
import type { Clock } from '../../../base/ports/clock.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import { type Message, MessageType } from '../../../pb/index.ts';
import { hexId } from '../../cluster/member.ts';

/** A heartbeat is late if more than this many intervals have passed since the previous one. */
const LATE_INTERVALS = 2;

export class LateHeartbeatDetector {
  /** Number of heartbeats that were sent late. */
  late = 0;
  readonly #intervalMs: number;
  readonly #ports: { readonly clock: Clock; readonly logger: Logger };
  /** When each member was sent its last heartbeat. */
  readonly #sentMs = new Map<MemberId, number>();

  constructor(intervalMs: number, ports: { readonly clock: Clock; readonly logger: Logger }) {
    this.#intervalMs = intervalMs;
    this.#ports = ports;
  }

  /** Must be called with all outgoing raft messages, at the time they are sent. */
  sent(messages: readonly Message[]): void {
    for (const { type, to } of messages) if (type === MessageType.MsgHeartbeat) this.#heartbeat(to);
  }

  /** Must be called when the leader or the term changes, so that the gap does not count as late. */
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
