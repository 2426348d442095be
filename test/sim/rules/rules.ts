/** Runs the rules that hold in every seed, also after an operator's mistakes. */

import type { Member } from '../../../src/member/runtime/member.ts';
import type { Message } from '../../../src/pb/index.ts';
import type { SimMachine } from '../cluster/sim-machine.ts';
import { evidenceIsKept, hungLeaderGoes, priorityNeedsAgreement } from './leader-rules.ts';
import { someMemberIsReady } from './readiness-rule.ts';
import { renewalIsCurrent } from './renewal-rule.ts';
import type { Rule, RulePorts } from './rule.ts';

const RULES = [
  evidenceIsKept,
  hungLeaderGoes,
  priorityNeedsAgreement,
  renewalIsCurrent,
  someMemberIsReady,
];
/** Longer than the timeout of a peer request, and the next one. */
const PROBLEM_MS_MAX = 5000;

export class Rules {
  readonly #ports: RulePorts;
  readonly #rules: readonly Rule[];
  #sinceMs = new Map<string, number>();

  constructor(ports: RulePorts) {
    this.#ports = ports;
    this.#rules = RULES.map((create) => create(ports));
  }

  started(machine: SimMachine, member: Member): void {
    for (const rule of this.#rules) rule.started?.(machine, member);
  }

  sends(machine: SimMachine, messages: readonly Message[]): void {
    const { member } = machine;
    if (member === undefined) return;
    for (const rule of this.#rules)
      for (const message of messages) rule.sends?.(machine, member, message);
  }

  check(): void {
    const { machines, time } = this.#ports;
    for (const rule of this.#rules) rule.check?.();
    const problems = machines.flatMap((machine) =>
      this.#rules.flatMap(
        (rule) => (machine.member && rule.problems?.(machine, machine.member)) ?? [],
      ),
    );
    this.#sinceMs = new Map(problems.map((text) => [text, this.#sinceMs.get(text) ?? time.nowMs]));
    for (const [text, sinceMs] of this.#sinceMs)
      if (time.nowMs - sinceMs > PROBLEM_MS_MAX) this.#ports.fail(text);
  }
}
