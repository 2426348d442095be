import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ServerError } from '../../../../src/member/cluster/server-error.ts';
import { withRestoreAdvice } from '../../../../src/member/data-dir/start-advice.ts';
import { checkHistory } from '../../../../src/member/data-dir/wal-checks.ts';
import { Entry } from '../../../../src/pb/index.ts';

describe("WAL checks: the backend's last entry", () => {
  const entries = [4, 5, 6].map((index) => Entry.create({ index, term: 2 }));

  for (const [name, index, term] of [
    ['the same', 5, 2],
    ['a backend that has no term', 5, 0],
    ['no longer in the WAL', 3, 1],
  ] as const) {
    it(`${name} -> accepted`, () => checkHistory({ consistentIndex: index, term }, entries));
  }

  it('has a different term in the WAL -> rejected as another history', () => {
    assert.throws(() => checkHistory({ consistentIndex: 5, term: 3 }, entries), {
      code: 'SERVER_START_REFUSED',
      message: 'the backend ends with entry 5 of term 3, but that entry has term 2 in the WAL',
    });
  });
});

describe('WAL checks: advice for a leftover backend next to a restored WAL', () => {
  const error = new ServerError('SERVER_START_REFUSED', 'it does not fit');

  for (const [member, command] of [
    ['/d/member', 'mv /d/member/kv /d/member/kv.before'],
    ["/my d's/member", "mv '/my d'\\''s/member/kv' '/my d'\\''s/member/kv.before'"],
  ] as const) {
    it(command, () => {
      const found = withRestoreAdvice(error, { member, wal: '/w' });
      assert.ok(found instanceof ServerError);
      assert.ok(found.message.startsWith('it does not fit. If '), found.message);
      assert.ok(found.message.endsWith(`start again: ${command}`), found.message);
    });
  }

  it('withRestoreAdvice returns unrelated errors unchanged', () => {
    const other = new TypeError('x');
    assert.equal(withRestoreAdvice(other, { member: '/m', wal: '/w' }), other);
  });
});
