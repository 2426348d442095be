import assert from 'node:assert/strict';
import { it } from 'node:test';
import { withConditions } from '../../../../../src/features/console/api/shown-conditions.ts';
import { MemberFacts } from '../../../../../src/pb/generated/console.ts';

it('the facts of 0.6.0 -> conditions, with the severities of the table', () => {
  const conditionsOf = (facts: Partial<MemberFacts>) =>
    withConditions(MemberFacts.create(facts)).conditions;
  assert.deepEqual(conditionsOf({}), []);
  assert.deepEqual(
    conditionsOf({
      isRepairing: true,
      redirectReason: 'disk',
      isBackupFailing: true,
      backupError: 'denied',
    }),
    [
      { name: 'state', text: '', isError: true },
      { name: 'redirect', text: '', isError: false },
      { name: 'backup', text: 'denied', isError: false },
    ],
  );
});
