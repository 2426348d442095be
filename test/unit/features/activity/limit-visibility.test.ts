import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { AuthError } from '../../../../src/auth/index.ts';
import { accessOfRoles } from '../../../../src/auth/key-access.ts';
import { utf8Bytes } from '../../../../src/base/utf8.ts';
import { localLimits, mergeLimits } from '../../../../src/features/activity/limit-rows.ts';
import { visibleLimits } from '../../../../src/features/activity/limit-visibility.ts';
import { Limit } from '../../../../src/member/api/limits/limit.ts';
import { readLimits } from '../../../../src/member/config/limits-file.ts';
import { Permission, Role } from '../../../../src/pb/index.ts';

const [READ, WRITE] = [0, 1] as const;
const permissions = (
  [
    [READ, '/read'],
    [WRITE, '/write'],
    [READ, '/part/a'],
  ] as const
).map(([permType, folder]) =>
  Permission.create({ permType, key: utf8Bytes(`${folder}/`), rangeEnd: utf8Bytes(`${folder}0`) }),
);
const access = accessOfRoles(
  [Role.create({ keyPermission: permissions })],
  () => new AuthError('AUTH_PERMISSION_DENIED', 'denied'),
);

/** What ann sees of a rule with these selectors, and with a rate and, if possible, a quota. */
async function seen(selectors: string, commonName: string): Promise<string> {
  const client = { user: 'ann', commonName };
  const [rule = assert.fail()] = await readLimits(
    utf8Bytes(`limits: [{ requests-per-second: 1, ${selectors} }]`),
  );
  const { rows } = localLimits([
    {
      rule,
      selectsViewer: new Limit(rule).selects(client),
      measures: [
        { name: 'max-bytes', limit: 1, used: 701 },
        { name: 'requests-per-second', limit: 1, used: 702 },
      ],
      historyBytes: 701,
      isCounting: false,
      rejected: 703,
      reported: 703,
    },
  ]);
  const visible = visibleLimits(mergeLimits([{ name: 'm', rows }]), {
    client,
    access,
    permissions,
  });
  if (visible.length === 0) return 'nothing';
  // In whichever field a number is.
  const text = JSON.stringify(visible);
  const parts = ['quota', 'rate', 'rejections'].filter((_, at) => text.includes(String(701 + at)));
  return ['rule', ...parts].join(' ');
}

describe('ACTIVITY-I4: what a user sees of a rule', () => {
  for (const [selectors, expected, commonName = ''] of [
    ['', 'rule'],
    ['user: ann', 'rule rate rejections'],
    ['user: "*"', 'rule rate'],
    ['user: bob', 'nothing'],
    ['prefix: /read/', 'rule quota rate rejections'],
    ['prefix: /read/below', 'rule quota rate rejections'],
    ['prefix: /read/, user: bob', 'rule quota'],
    ['prefix: /read/, user: "*"', 'rule quota rate'],
    ['prefix: /read/, common-name: "*"', 'rule quota'],
    ['prefix: /read', 'rule'],
    ['prefix: /read0', 'nothing'],
    ['prefix: ""', 'rule'],
    ['prefix: /write/', 'rule'],
    ['prefix: /write/, user: ann', 'rule rate rejections'],
    ['prefix: /part/', 'rule'],
    ['prefix: /part/, user: bob', 'nothing'],
    ['prefix: /other/', 'nothing'],
    ['prefix: /other/, user: "*"', 'nothing'],
    ['common-name: "*"', 'nothing'],
    ['common-name: "*"', 'rule rate', 'ann'],
    ['common-name: ann', 'rule rate rejections', 'ann'],
    ['common-name: "*"', 'rule', 'proxy'],
    ['common-name: proxy', 'rule', 'proxy'],
  ] as const) {
    it(`{ ${selectors} }, certificate "${commonName}" -> ${expected}`, async () =>
      assert.equal(await seen(selectors, commonName), expected));
  }
});
