/**
 * Owns the condition `state`, under which a member rejects clients: it is outvoted, or auto-repair
 * has found a tie.
 */
import type { Logger } from '../../../base/ports/logger.ts';
import type { MemberEvents } from '../member-events.ts';
import { CONDITIONS, type HealthConditions } from './conditions.ts';

export interface StateConditionPorts {
  readonly conditions: HealthConditions;
  readonly events: MemberEvents;
  readonly logger: Logger;
}

export class StateCondition {
  rejectsClients = false;
  /** `hash`: auto-repair's comparison of KV hashes. `summary`: the divergence check. */
  readonly #reasons: Partial<Record<'hash' | 'summary', string | undefined>> = {};
  readonly #ports: StateConditionPorts;

  constructor(ports: StateConditionPorts) {
    this.#ports = ports;
  }

  /** `reason` is for the operator; undefined if `check` allows the member to serve. */
  set(check: 'hash' | 'summary', reason: string | undefined): void {
    const { conditions, events, logger } = this.#ports;
    this.#reasons[check] = reason;
    conditions.state = this.#reasons.hash ?? this.#reasons.summary;
    if (this.rejectsClients === (conditions.state !== undefined)) return;
    this.rejectsClients = !this.rejectsClients;
    if (this.rejectsClients) logger.warn(CONDITIONS.state.log, { reason });
    events.servingChanged.emit(!this.rejectsClients);
  }
}
