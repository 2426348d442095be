import { activeConditions } from '../../../src/member/runtime/health/conditions.ts';
import type { SimMachine } from '../cluster/sim-machine.ts';
import type { Rule, RulePorts } from './rule.ts';

/** Below every request timeout. */
const SHORT_STALL_MS = 5000;

/** While all members reach each other, short stalls leave at least one of them ready. */
export function someMemberIsReady(ports: RulePorts): Rule {
  const { machines, network } = ports;
  const isUnready = ({ member, host }: SimMachine): boolean =>
    member !== undefined &&
    (member.health.disk.stall?.durationMs ?? Infinity) < SHORT_STALL_MS &&
    !host.time.isPaused &&
    machines.every((other) => network.isGood(host, other.host)) &&
    activeConditions(member.conditions, ({ readyz }) => readyz === 'fails').some(
      ({ name }) => name === 'stall',
    );
  return {
    check() {
      if (machines.length > 0 && machines.every(isUnready))
        ports.fail('none-ready: all disks are slow');
    },
  };
}
