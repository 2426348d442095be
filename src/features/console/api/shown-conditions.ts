/** A member's health conditions, as the console shows them. */

import {
  activeConditions,
  CONDITIONS,
  type HealthConditions,
} from '../../../member/runtime/health/conditions.ts';
import type { ActiveCondition, MemberFacts } from '../../../pb/generated/console.ts';

export function shownConditions(conditions: Readonly<HealthConditions>): ActiveCondition[] {
  return activeConditions(conditions).map(({ name, text }) => ({
    name,
    text,
    isError: CONDITIONS[name].console === 'bad',
  }));
}

/** Up to 0.6.0, a member reports three of its conditions, each in a field of its own. */
export function withConditions(facts: MemberFacts): MemberFacts {
  if (facts.productVersion !== '') return facts;
  const conditions = shownConditions({
    state: facts.isRepairing ? '' : undefined,
    redirect: facts.redirectReason === '' ? undefined : '',
    backup: facts.isBackupFailing ? facts.backupError : undefined,
  });
  return { ...facts, conditions };
}
