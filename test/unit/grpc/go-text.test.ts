import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { quotedText, unquotedText } from '../../../src/grpc/go-text.ts';

const utf8 = (text: string): string => Buffer.from(text).toString('latin1');

describe('Go string formatting', () => {
  it('quotedText: matches strconv.Quote', () => {
    const cases: readonly (readonly [string, string])[] = [
      ['plain', '"plain"'],
      ['"\\', '"\\"\\\\"'],
      ['\t\x01\x7f', '"\\t\\x01\\x7f"'],
      ['\xe9', '"\\xe9"'],
      [utf8('é世😀'), '"é世😀"'],
      [utf8('\u00a0\u200b\u{e0001}'), '"\\u00a0\\u200b\\U000e0001"'],
      [`${utf8('é')}\xff`, '"é\\xff"'],
    ];
    for (const [value, text] of cases) assert.equal(quotedText(value), text);
  });

  it('unquotedText: each invalid UTF-8 byte -> U+FFFD', () => {
    assert.equal(unquotedText(`s\xff\xfe${utf8('é')}`), 's\ufffd\ufffdé');
  });
});
