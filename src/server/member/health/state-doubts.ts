/** While any check doubts the state, no keys are served. Owns the condition `state`. */
import type { Logger } from '../../../base/ports/logger.ts';
import type { MemberEvents } from '../member-events.ts';
import { CONDITIONS, type HealthConditions } from './conditions.ts';

export interface StateDoubtsPorts {
  readonly conditions: HealthConditions;
  readonly events: MemberEvents;
  readonly logger: Logger;
}

export class StateDoubts {
  isInDoubt = false;
  /** `hash`: auto-repair's comparison of KV hashes. `summary`: the divergence check. */
  readonly #reasons: Partial<Record<'hash' | 'summary', string | undefined>> = {};
  readonly #ports: StateDoubtsPorts;

  constructor(ports: StateDoubtsPorts) {
    this.#ports = ports;
  }

  /** `reason` is for the operator; undefined if `check` no longer doubts the state. */
  set(check: 'hash' | 'summary', reason: string | undefined): void {
    const { conditions, events, logger } = this.#ports;
    this.#reasons[check] = reason;
    conditions.state = this.#reasons.hash ?? this.#reasons.summary;
    if (this.isInDoubt === (conditions.state !== undefined)) return;
    this.isInDoubt = !this.isInDoubt;
    if (this.isInDoubt) logger.warn(CONDITIONS.state.log, { reason });
    events.servingChanged.emit(!this.isInDoubt);
  }
}
