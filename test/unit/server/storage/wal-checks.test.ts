import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Entry } from '../../../../src/pb/index.ts';
import { ServerError } from '../../../../src/server/cluster/server-error.ts';
import { withRestoreAdvice } from '../../../../src/server/storage/start-advice.ts';
import { checkHistory } from '../../../../src/server/storage/wal-checks.ts';

describe('log-checks: the last entry of the state in the log', () => {
  const entries = [4, 5, 6].map((index) => Entry.create({ index, term: 2 }));

  for (const [name, index, term] of [
    ['the same', 5, 2],
    ['a state that has no term', 5, 0],
    ['not in the log any more', 3, 1],
  ] as const) {
    it(`${name} -> fine`, () => checkHistory({ consistentIndex: index, term }, entries));
  }

  it('of another term -> refused: they are not of one history', () => {
    assert.throws(() => checkHistory({ consistentIndex: 5, term: 3 }, entries), {
      code: 'SERVER_START_REFUSED',
      message: 'the backend ends with entry 5 of term 3, but that entry has term 2 in the WAL',
    });
  });
});

describe('log-checks: what to do about our state beside a restored log', () => {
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

  it('other errors stay as they are', () => {
    const other = new TypeError('x');
    assert.equal(withRestoreAdvice(other, { member: '/m', wal: '/w' }), other);
  });
});
