/**
 * Owns the condition `state`, under which a member rejects clients: it is outvoted, has started into
 * a tie, or is in a tie with auto-repair.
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
  readonly #ports: StateConditionPorts;

  constructor(ports: StateConditionPorts) {
    this.#ports = ports;
  }

  /** `reason` is for the operator; undefined if the member may serve. */
  set(reason: string | undefined): void {
    const { conditions, events, logger } = this.#ports;
    conditions.state = reason;
    if (this.rejectsClients === (conditions.state !== undefined)) return;
    this.rejectsClients = !this.rejectsClients;
    if (this.rejectsClients) logger.warn(CONDITIONS.state.log, { reason });
    events.servingChanged.emit(!this.rejectsClients);
  }
}
