import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { HeaderField, HeaderKind } from '../../../../src/http2/hpack/index.ts';

const KIND_NAMES = new Map(Object.entries(HeaderKind).map(([name, kind]) => [kind, name]));
const kindOf = (name: string, value: string): string | undefined =>
  KIND_NAMES.get(new HeaderField(name, value).kind);

const ROWS: Record<keyof typeof HeaderKind, readonly (readonly [string, string])[]> = {
  regular: [
    ['grpc-timeout', '5S'],
    ['x', ''],
    ["!#$%&'*+-.^_`|~0a", 'inner  space\tand tab'],
    ['x', '\x80\xff'],
    ['content-type', 'application/grpc'],
    ['tea', 'x'],
  ],
  te: [['te', 'trailers']],
  contentLength: [
    ['content-length', '0'],
    ['content-length', '999999999999999'],
  ],
  method: [[':method', 'POST']],
  scheme: [[':scheme', 'https']],
  authority: [
    [':authority', 'host:2379'],
    [':authority', ''],
  ],
  path: [
    [':path', '/a.B/C'],
    [':path', '*'],
    [':path', '/\xe9'],
  ],
  status: [[':status', '200']],
  otherPseudo: [
    [':protocol', 'x'],
    [':', ''],
    [':Path', '/'],
  ],
  connectionSpecific: [
    ['connection', 'close'],
    ['keep-alive', ''],
    ['proxy-connection', 'x'],
    ['transfer-encoding', 'chunked'],
    ['upgrade', 'h2c'],
    ['te', ''],
    ['te', 'trailers, deflate'],
  ],
  invalidName: [
    ['', 'x'],
    ['Grpc', 'x'],
    ['a b', ''],
    ['a:b', ''],
    ['a\0', ''],
    ['\xe9', ''],
    ['a\x7f', ' bad as well'],
  ],
  invalidValue: [
    ['x', 'a\0'],
    ['x', 'a\rb'],
    ['x', 'a\nb'],
    ['x', 'a\x01b'],
    ['x', '\x7f'],
    ['x', ' a'],
    ['x', 'a '],
    ['x', '\ta'],
    ['x', 'a\t'],
    [':method', ''],
    [':method', 'GET /'],
    [':path', ''],
    [':path', '/a b'],
    [':path', '/a\x7f'],
    [':scheme', 'http\n'],
    [':authority', 'a\0'],
    ['content-length', ''],
    ['content-length', '+1'],
    ['content-length', '1000000000000000'],
  ],
};

describe('HeaderKind', () => {
  for (const [kind, rows] of Object.entries(ROWS)) {
    it(`classifies the examples of kind ${kind}`, () => {
      for (const [name, value] of rows)
        assert.equal(kindOf(name, value), kind, `${name}: ${value}`);
    });
  }

  it('kinds -> in the order that comparisons rely on', () => {
    const { contentLength, method, otherPseudo, connectionSpecific } = HeaderKind;
    assert.deepEqual([contentLength, method, otherPseudo, connectionSpecific], [2, 3, 8, 9]);
    assert.deepEqual(Object.values(HeaderKind), [...Object.keys(ROWS).keys()]);
  });

  it('reusing the nameKind of an indexed name -> the same kind (HPACK-I6)', () => {
    for (const rows of Object.values(ROWS)) {
      for (const [name, value] of rows) {
        const nameSource = new HeaderField(name, 'another value\0');
        assert.equal(
          new HeaderField(name, value, nameSource.nameKind).kind,
          new HeaderField(name, value).kind,
        );
      }
    }
  });
});
