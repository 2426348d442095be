import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { utf8Bytes } from '../../../../src/base/utf8.ts';
import { LIMIT_RULES_MAX, readLimits } from '../../../../src/member/config/limits-file.ts';

const read = (text: string) => readLimits(utf8Bytes(text));
/** A file of one rule, with `line` as its third line. */
const withLine = (line: string): string => `limits:\n  - bytes-per-second: 1\n    ${line}\n`;

describe('limits file', () => {
  it('parses rates with units, separators, exponents and hex digits', async () => {
    const amounts = {
      '0100': 100,
      '2k': 2000,
      '"1.5 MiB"': 1_572_864,
      '500M': 5e8,
      '1mb': 1e6,
      '1.125KiB': 1152,
      '0.125': 0.125,
      '10_000': 10_000,
      '1e3': 1000,
      '0x10': 16,
      '5 # per\u00a0second, “roughly”': 5,
    };
    for (const [given, amount] of Object.entries(amounts)) {
      const [rule] = await read(withLine(`requests-per-second: ${given}`));
      assert.equal(rule?.perSecond.requests, amount, given);
    }
  });

  it('names are read literally, without YAML type conversion', async () => {
    const names = {
      no: 'no',
      '007': '007',
      '"*"': '*',
      "'*.example.com'": '*.example.com',
      '"a\\x2a"': 'a*',
      'O’Neill': 'O’Neill',
      'Team “Blue”': 'Team “Blue”',
      '"a\u00a0b"': 'a\u00a0b',
    };
    for (const [given, name] of Object.entries(names)) {
      const [rule] = await read(withLine(`common-name: ${given}`));
      assert.equal(rule?.commonName, name);
    }
  });

  it('accepts a BOM, CRLF, document markers, anchors and merge keys', async () => {
    const rules = ['- &a {name: a, user: x, bytes-per-second: 1}', '- {<<: *a, name: b}'];
    const text = ['\ufeff%YAML 1.1', '---', 'limits:', ...rules, '---', '# nothing', ''];
    const [first, second] = await read(text.join('\r\n'));
    assert.deepEqual(second, { ...first, name: 'b' });
    assert.deepEqual([await read('limits:\n'), await read('limits: []')], [[], []]);
  });

  it('ambiguous or invalid input is rejected with its line and cause', async () => {
    for (const [text, message] of [
      ['', /^line 1: the file must be a mapping/],
      [
        withLine('bytes-per-second: 2'),
        /^line 3: bytes-per-second is already set in line 2; .*dash/,
      ],
      [`${withLine('')}limits: []\n`, /^line 4: limits is already set in line 1/],
      [`${withLine('')}---\nlimits: []\n`, /^line 5: a second document/],
      ['limits:\n  user: a\n  bytes-per-second: 1\n', /^line 1: limits must be a list with a dash/],
      [withLine('prefix: /a/*'), /^line 3: prefix: \/a\/\* is not matched as a pattern/],
      [withLine('prefix: "*"'), /^line 3: prefix: \* is not matched as a pattern/],
      [withLine('user: app-*'), /^line 3: user: app-\* is not matched as a pattern/],
      [withLine('user: *'), /^line 3: .*put the value in quotes/],
      [withLine('user: *app'), /^line 3: \*app is an alias without an anchor/],
      [withLine('user: !root'), /^line 3: YAML reads !root as a tag/],
      [withLine('user: “*”'), /^line 3: curly quotes/],
      [withLine('user:\u00a0a'), /^line 3: no-break/],
      [withLine('user:'), /^line 3: user must be a single string/],
      [withLine('user: [a, b]'), /^line 3: user must be a single string/],
      [withLine('user: a\n      prefix:/a'), /^line 3: the value continues on the next line/],
      [withLine('usr: a'), /^line 3: limit 1: unknown key usr; expected one of name, user/],
      [withLine('requests-per-second: 500m'), /^line 3: .* may be milli or mega/],
      [withLine('requests-per-second: 10.000'), /^line 3: .* may separate thousands/],
      [withLine('requests-per-second: 10,000'), /^line 3: .* must be a number above 0/],
      [withLine('requests-per-second: -1'), /^line 3: .* must be a number above 0/],
      ['limits:\n– user: a\n', /^line 2: a list item must begin with a plain dash/],
      ['limits: [{user: a}]', /^line 1: limit 1 has no rate/],
      [withLine('max-bytes: 1MB'), /^line 2: limit 1 has max-bytes, which needs a prefix/],
      ['limits: [{user: "*", prefix: a, max-keys: 1}]', /counts the keys of all callers/],
      ['limits: [{prefix: a, max-leases: 1}]', /max-leases, which limits callers and not keys/],
      ['limits: [{prefix: a, max-keys: 1, applies-to: reads}]', /applies-to, which needs one of/],
      [withLine('applies-to: read'), /^line 3: applies-to must be reads or writes/],
      [withLine('mode: dry-run'), /^line 3: mode must be enforce or report/],
      [withLine('max-watchers: 0'), /^line 3: max-watchers must be a number above 0/],
      ['limits: [&a {name: x, bytes-per-second: 1}, *a]', /two limits are named x/],
      ['limits: [&a {<<: *a}]', /alias without an anchor/],
      [`limits: [${'1,'.repeat(LIMIT_RULES_MAX + 1)}]`, /more than 1000 limits/],
    ] as const) {
      await assert.rejects(read(text), { code: 'CONFIG_FILE', message }, text);
    }
  });
});
