import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { badBase64At, fromBase64 } from '../../../src/base/base64.ts';

describe('fromBase64', () => {
  it("decodes Node's base64 for inputs of every length", () => {
    for (let length = 0; length < 40; length++) {
      const bytes = Uint8Array.from({ length }, (_, at) => (at * 37 + length * 11) & 0xff);
      assert.deepEqual(fromBase64(Buffer.from(bytes).toString('base64')), bytes);
    }
  });

  it('ignores line breaks and unused trailing bits', () => {
    assert.deepEqual(fromBase64('A\nQ\r=\n=\n'), Uint8Array.of(1));
    assert.deepEqual(fromBase64('AR=='), Uint8Array.of(1));
  });

  for (const text of [
    'A',
    'AQ',
    'AQI',
    'AQ=',
    '=',
    '====',
    'A===',
    'AQ==AQ==',
    'AQI_',
    'A Q=',
    'é===',
  ]) {
    it(`rejects "${text}"`, () => {
      assert.equal(fromBase64(text), undefined);
    });
  }
});

describe('badBase64At', () => {
  it('base64, padded or not -> -1', () => {
    for (const value of ['', 'YWJj', 'YWI=', 'YQ==', 'YWI', 'YWJ', 'YQ', '+/+/']) {
      assert.equal(badBase64At(value), -1, value);
    }
  });

  it('invalid base64 -> the same error offset as in etcd', () => {
    const bad: readonly (readonly [string, number])[] = [
      ['!!!', 0],
      ['a', 0],
      ['YWJja', 4],
      ['YWI==', 3],
      ['ab=c', 2],
      ['====', 0],
      ['a===', 1],
      ['YW-_', 2],
      ['YWJj,YWJj', 4],
      ['YWJjYWJ*', 7],
      ['YQ==YWJj', 4],
      ['YWI=YWJj', 4],
      ['Y\xc3\xa9b', 1],
    ];
    for (const [value, at] of bad) assert.equal(badBase64At(value), at, value);
  });
});
