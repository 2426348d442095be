import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { downgradeJson, parseDowngrade } from '../../../../src/member/cluster/downgrade.ts';

describe('downgrade row', () => {
  /** Rows as etcd 3.6.14 writes them. */
  const ROWS: [target: string | undefined, row: string][] = [
    ['3.5.0', '{"target-version":"3.5.0","enabled":true}'],
    [undefined, '{"target-version":"","enabled":false}'],
  ];
  for (const [target, row] of ROWS) {
    it(`MEMBERSHIP-I4: target ${target} round-trips in etcd's format`, () => {
      assert.equal(downgradeJson(target), row);
      assert.equal(parseDowngrade(row), target);
    });
  }

  it('the target is ignored unless the downgrade is enabled', () => {
    assert.equal(parseDowngrade('{"target-version":"3.5.0"}'), undefined);
  });

  it('a malformed row -> MEMBERSHIP_BAD_JSON', () => {
    for (const row of [
      '',
      '1',
      'null',
      '{"enabled":true}',
      '{"target-version":"x","enabled":true}',
    ]) {
      assert.throws(() => parseDowngrade(row), { code: 'MEMBERSHIP_BAD_JSON' }, row);
    }
  });
});
