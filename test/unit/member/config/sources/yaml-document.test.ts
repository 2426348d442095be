import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { readYaml } from '../../../../../src/member/config/sources/yaml-document.ts';

/** All expected values are those of sigs.k8s.io/yaml. */
const scalars: readonly (readonly [string, unknown])[] = [
  ['12e456', '12e456'],
  ['12e3', 12_000],
  ['1e400', '1e400'],
  ['1_0.5', 10.5],
  ['09.5', 9.5],
  ['.5', 0.5],
  ['5.', 5],
  ['08', 8],
  ['0100', 64n],
  ['0o100', 64n],
  ['0O17', 15n],
  ['0o8', '0o8'],
  ['0X64', 100n],
  ['-0x10', -16n],
  ['0B11', 3n],
  ['0b2', '0b2'],
  ['0x', '0x'],
  ['+12', 12n],
  ['1__0', 10n],
  ['_1', '_1'],
  ['18446744073709551615', 18446744073709551615n],
  ['18446744073709551616', 18446744073709551616],
  ['0xFFFFFFFFFFFFFFFFF', '0xFFFFFFFFFFFFFFFFF'],
  ['y', true],
  ['Off', false],
  ['yEs', 'yEs'],
  ['~', null],
  ['nULL', 'nULL'],
  ['1:20', '1:20'],
  ['2001-01-01', '2001-01-01'],
  ['"12"', '12'],
  ['!!str 12', '12'],
  ['http://[::1]:2379', 'http://[::1]:2379'],
];

const AB = { a: 1n, b: 2n };

const texts: readonly (readonly [string, string, unknown])[] = [
  ['CR line endings, after a comment', '# c\ra: 1\rb: 2\r', AB],
  ['CRLF line endings', '# c\r\na: 1\r\nb: 2\r\n', AB],
  ['Unicode line breaks', 'a: 1\u2028b: 2\x85', AB],
  ['a byte order mark', '\ufeffa: 1\nb: 2\n', AB],
  ['a trailing document marker', 'a: 1\nb: 2\n---\n', AB],
  ['document start and end markers', '%YAML 1.1\n# c\n---\na: 1\nb: 2\n...\n', AB],
  ['several documents', 'a: 1\nb: 2\n---\na: [\n', AB],
  ['invalid YAML after the end marker', 'a: 1\nb: 2\n...\n]', AB],
  ['JSON', '{"a":1,"b":2}', AB],
  ['a merged mapping', 'k: &k {a: 1}\nm: {<<: *k, b: 2}\n', { k: { a: 1n }, m: AB }],
  ['an empty file', '', null],
  ['comments alone', '# a\n# b\n', null],
];

const invalid: readonly (readonly [string, string, RegExp])[] = [
  ['YAML 1.2', '%YAML 1.2\n---\na: yes\n', /yaml: found incompatible YAML document$/],
  ['an unterminated string', 'a: 1\nb: "\n', /yaml: line \d: /],
  ['an unknown anchor', 'a: *b\n', /b/],
  ['infinity', 'a: .inf\n', /unsupported value: \.inf$/],
  ['a control character', 'a: 1\nb: \x07\n', /yaml: line 2: control characters are not allowed$/],
  ['UTF-16 without a BOM', 'a\0:\0', /yaml: line 1: control characters are not allowed$/],
];

describe('yaml-document', () => {
  for (const [text, value] of scalars) {
    it(`a: ${text}`, async () => {
      assert.deepEqual(await readYaml(Buffer.from(`a: ${text}`)), { a: value });
    });
  }

  for (const [name, text, value] of texts) {
    it(`${name} -> parsed`, async () => {
      assert.deepEqual(await readYaml(Buffer.from(text)), value);
    });
  }

  for (const order of ['little', 'big'] as const) {
    it(`UTF-16, ${order} endian -> parsed`, async () => {
      const file = Buffer.from('\ufeffa: ä\n', 'utf16le');
      assert.deepEqual(await readYaml(order === 'big' ? file.swap16() : file), { a: 'ä' });
    });
  }

  for (const [name, text, message] of invalid) {
    it(`${name} -> CONFIG_FILE`, async () => {
      await assert.rejects(readYaml(Buffer.from(text)), { code: 'CONFIG_FILE', message });
    });
  }

  it('Latin-1 -> CONFIG_FILE that names the encoding', async () => {
    await assert.rejects(readYaml(Buffer.from('# für\n', 'latin1')), {
      code: 'CONFIG_FILE',
      message: 'error converting YAML to JSON: yaml: the file is not in UTF-8',
    });
  });
});
