import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { messageOf } from '../../../src/base/error-text.ts';

describe('messageOf', () => {
  it('returns the text of an Error, an AggregateError or any other value', () => {
    const causes = [
      new RangeError('connect ECONNREFUSED ::1:1'),
      new RangeError('connect ETIMEDOUT'),
    ];
    for (const [thrown, text] of [
      [new RangeError('why'), 'why'],
      [new AggregateError(causes), 'connect ECONNREFUSED ::1:1; connect ETIMEDOUT'],
      [new AggregateError(causes, 'no way'), 'no way'],
      [new AggregateError([new AggregateError(causes.slice(1)), 'x']), 'connect ETIMEDOUT; x'],
      ['text', 'text'],
    ] as const) {
      assert.equal(messageOf(thrown), text);
    }
  });
});
