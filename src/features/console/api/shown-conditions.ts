/** A member's health conditions, as the console shows them. */

import {
  activeConditions,
  CONDITIONS,
  type HealthConditions,
} from '../../../member/runtime/health/conditions.ts';
import type { ActiveCondition } from '../../../pb/generated/console.ts';

export function shownConditions(conditions: Readonly<HealthConditions>): ActiveCondition[] {
  return activeConditions(conditions).map(({ name, text }) => ({
    name,
    text,
    isError: CONDITIONS[name].console === 'bad',
  }));
}
