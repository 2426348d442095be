/** The owner of the health condition `state`: while any check doubts the state, no keys are served. */
import type { HealthConditions } from '../health-conditions.ts';
import type { MemberEvents } from '../member-events.ts';

/** `hash`: auto-repair's comparison of KV hashes. `summary`: the divergence check. */
export type StateCheck = 'hash' | 'summary';

export class StateDoubts {
  readonly #reasons: Partial<Record<StateCheck, string | undefined>> = {};
  readonly #conditions: HealthConditions;
  readonly #events: MemberEvents;

  constructor(ports: { readonly conditions: HealthConditions; readonly events: MemberEvents }) {
    this.#conditions = ports.conditions;
    this.#events = ports.events;
  }

  /** `reason` is for the operator; undefined if `check` no longer doubts the state. */
  set(check: StateCheck, reason: string | undefined): void {
    const served = this.#conditions.state === undefined;
    this.#reasons[check] = reason;
    this.#conditions.state = this.#reasons.hash ?? this.#reasons.summary;
    const serves = this.#conditions.state === undefined;
    if (serves !== served) this.#events.servingChanged.emit(serves);
  }
}
