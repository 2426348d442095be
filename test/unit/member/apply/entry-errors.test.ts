import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { decodeEntryWith } from '../../../../src/member/apply/entry-errors.ts';
import { Entry, EntryType } from '../../../../src/pb/index.ts';
import { confChangeOf } from '../../../../src/raft/index.ts';

describe('entry decoding errors', () => {
  it('a malformed conf change -> APPLY_UNREADABLE_ENTRY with the index', () => {
    const type = EntryType.EntryConfChange;
    const entry = Entry.create({ index: 7, type, data: Uint8Array.of(0xff) });
    assert.throws(() => decodeEntryWith(entry, confChangeOf), {
      code: 'APPLY_UNREADABLE_ENTRY',
      message: /^entry 7 of the raft log cannot be decoded: /,
    });
  });

  it('results, and errors other than WireError, pass through unchanged', () => {
    const entry = Entry.create({ index: 7 });
    assert.equal(
      decodeEntryWith(entry, ({ index }) => index),
      7,
    );
    const fail = (): never => {
      throw new TypeError('other');
    };
    assert.throws(() => decodeEntryWith(entry, fail), TypeError);
  });
});
