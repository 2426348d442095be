import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { parse, stringify } from 'yaml';
import { hasConflictMarkers } from '../../../../../src/features/console/front-end/bytes/changes.ts';
import { keyFileOf } from '../../../../../src/features/console/front-end/bytes/key-export.ts';
import { readKeyFile } from '../../../../../src/features/console/front-end/bytes/key-file.ts';
import {
  kubernetesObject,
  yamlOf,
} from '../../../../../src/features/console/front-end/bytes/kubernetes.ts';
import { merged } from '../../../../../src/features/console/front-end/bytes/merge.ts';
import {
  below,
  holds,
  partsOf,
} from '../../../../../src/features/console/front-end/bytes/ranges.ts';
import {
  bytesOf,
  shellWord,
  shown,
  typed,
  visible,
} from '../../../../../src/features/console/front-end/bytes/text.ts';
import { indented } from '../../../../../src/features/console/front-end/bytes/value.ts';
import {
  FEED_CHANGES_MAX,
  Feed,
} from '../../../../../src/features/console/front-end/pages/watch/feed.ts';
import { ROOT } from '../../../../support/project.ts';

const source = (path: string): string =>
  readFileSync(`${ROOT}/src/features/console/front-end/${path}`, 'utf8');
const bytes = fc.uint8Array().map((all) => String.fromCharCode(...all));

describe('console: bytes', () => {
  it('any key round-trips through one line of visible characters', async () => {
    await fc.assert(
      fc.property(
        fc.oneof(bytes, fc.string({ unit: 'binary' }).map(bytesOf)),
        (key) => typed(shown(key)) === key && !/\p{C}/u.test(shown(key)),
      ),
    );
    assert.equal(shown(`${bytesOf('键\u202e')}\\x41\xff`), '键\\xe2\\x80\\xae\\\\x41\\xff');
  });

  it('a key in a shell command -> bash parses the same bytes, and executes nothing', () => {
    const key = "a'; echo $(echo b) `echo c` !\\\n\xff";
    assert.equal(
      execFileSync('bash', ['-c', `printf %s ${shellWord(key)}`], { encoding: 'latin1' }),
      key,
    );
    assert.equal(shellWord('\0tmp/'), undefined);
  });

  it('a prefix range -> exactly the readable keys with that prefix', async () => {
    const word = fc.string({ unit: fc.constantFrom('\0', 'a', 'b', '\xff'), maxLength: 3 });
    await fc.assert(
      fc.property(
        word,
        word.filter((key) => key !== ''),
        (prefix, key) => {
          assert.equal(holds(below(prefix), key), key.startsWith(prefix));
          const isIn = partsOf(prefix, [
            { start: 'a', end: 'ab' },
            { start: 'b', end: '' },
          ]).some((part) => holds(part, key));
          assert.equal(isIn, key.startsWith(prefix) && ((key >= 'a' && key < 'ab') || key >= 'b'));
        },
      ),
      { numRuns: 2000 },
    );
  });

  it('JSON is indented, and long numbers keep their digits', async () => {
    await fc.assert(
      fc.property(
        fc.jsonValue(),
        (value) => indented(JSON.stringify(value)) === JSON.stringify(value, undefined, 2),
      ),
    );
    assert.equal(indented('[18446744073709551615,1.0]'), '[\n  18446744073709551615,\n  1.0\n]');
  });

  it('a merge keeps both edits, and marks lines that both have changed', async () => {
    const text = fc.array(fc.constantFrom('a', 'b', 'c', '')).map((lines) => lines.join('\n'));
    await fc.assert(
      fc.property(
        text,
        text,
        (base, edit) => merged(base, edit, base) === edit && merged(base, base, edit) === edit,
      ),
    );
    const yaml = (a: number, c: number): string => `a: ${a}\nb: 0\nc: ${c}`;
    assert.equal(merged(yaml(0, 0), yaml(1, 0), yaml(0, 1)), yaml(1, 1));
    assert.ok(hasConflictMarkers(merged('a\nb', 'A\nb', 'a\nB')));
    assert.equal(merged('a\nb', 'a\nx', 'a\ny'), 'a\n<<<<<<<\nx\n=======\ny\n>>>>>>>');
  });

  it('text that cannot be parsed is never merged, and the markers hold both versions', () => {
    const formats = [
      (name: string, port: number) => `[${name}]\nhost = h\nport = ${port}\ntls = true\n`,
      (name: string, port: number) => `<s id="${name}">\n<h/>\n<p>${port}</p>\n<t/>\n</s>\n`,
      (name: string, port: number) => `server ${name} {\n  a;\n  listen ${port};\n  b;\n}\n`,
      (name: string, port: number) => `# ${name}\n# a\n# ${port}\n# b\n`,
    ];
    for (const section of formats) {
      const base = section('a', 1) + section('b', 1);
      const [swapped, edited] = [
        section('b', 1) + section('a', 1),
        section('a', 2) + section('b', 1),
      ];
      const result = merged(base, swapped, edited);
      assert.equal(result.replace(/<{7}\n|={7}\n.*?>{7}\n/gs, ''), swapped);
      assert.equal(result.replace(/<{7}\n.*?={7}\n|>{7}\n/gs, ''), edited);
    }
  });

  it('a merge of JSON on one line keeps its formatting', () => {
    const json = (a: number, b: number): string => `{"a": ${a}, "s": "x,}", "o": [{"b": ${b}}]}\n`;
    assert.equal(merged(json(1, 1), json(2, 1), json(1, 3)), json(2, 3));
  });

  it('a merge that would move an edit to another item, or be invalid, is a conflict', () => {
    const server = (host: string, enabled = true) => ({ enabled, port: 1, tls: true, host });
    const user = (name: string, admin = false) => ({ admin, shell: 'sh', home: '/', name });
    const cases = [
      [[server('b')], [server('b', false)], [server('a'), server('b')]],
      [[user('ann'), user('bob')], [user('bob')], [user('ann', true), user('bob')]],
      [
        [user('ann'), user('bob')],
        [user('bob'), user('ann')],
        [user('ann', true), user('bob')],
      ],
      [
        { a: 1, b: 2, c: 3 },
        { x: 1, a: 1, b: 2, c: 3 },
        { a: 1, b: 2, x: 2, c: 3 },
      ],
      [
        { a: 1, b: 2, c: 3 },
        { x: 1, a: 1, b: 2, c: 3 },
        { a: 1, b: 2, x: 1, c: 3 },
      ],
    ];
    const formats = [
      (value: unknown) => JSON.stringify(value),
      (value: unknown) => JSON.stringify(value, undefined, '\t'),
      (value: unknown) => stringify(value),
      (value: unknown) => stringify(value).replaceAll('\n', '\r\n'),
    ];
    for (const format of formats)
      for (const values of cases) {
        const [base = '', a = '', b = ''] = values.map((items) => format({ items }));
        for (const result of [merged(base, a, b), merged(base, b, a)])
          assert.ok(hasConflictMarkers(result), result);
      }
    const toml = (...users: string[][]) =>
      users.map(([name, role]) => `[[u]]\nrole=${role}\non=1\nname=${name}\n`).join('');
    const [ann, bob] = [
      ['ann', 'user'],
      ['bob', 'user'],
    ];
    assert.ok(hasConflictMarkers(merged(toml(ann, bob), toml(['ann', 'admin'], bob), toml(bob))));
    // Beside another conflict: keeping their side of each must give exactly their value.
    const versions = [[user('ann'), user('bob')], [user('ann', true), user('bob')], [user('bob')]];
    const [v0 = '', v1 = '', v2 = ''] = versions.map((users, v) => stringify({ v, x: 0, users }));
    assert.equal(merged(v0, v1, v2).replace(/<{7}.*?={7}\n|>{7}\n/gs, ''), v2);
    const [base, a, b, both] = [
      [0, 0],
      [1, 0],
      [0, 1],
      [1, 1],
    ].map(([ann, bob]) => ({
      users: [user('ann', ann === 1), user('bob', bob === 1)],
    }));
    for (const format of formats)
      assert.equal(merged(format(base), format(a), format(b)), format(both));
  });

  it('ordinary text is shown as it is, and characters that only hide are escaped', () => {
    for (const text of ['❤️', '👩‍👩‍👧', '1️⃣', '全角\u3000空格', 'می\u200cخواهم'])
      assert.deepEqual([shown(bytesOf(text)), visible(text)], [text, text]);
    for (const text of ['a\ufe0f', 'a\u200db', '1\ufe0f', '❤️\ufe0f', '\ufeffa'])
      for (const result of [shown(bytesOf(text)), visible(text)]) assert.match(result, /\\x/);
    assert.deepEqual([shown(bytesOf('\u00a0')), visible('\u00a0')], ['\\xc2\\xa0', '\u00a0']);
  });

  it('a key file with BOM and CRLF, or in UTF-16 -> the same bytes and leases', () => {
    const rows = [{ key: '\0\xff', value: '', lease: 2n ** 62n + 1n }];
    const text = `\ufeff${keyFileOf(rows, 1).replaceAll('\n', '\r\n')}`;
    for (const file of [
      Buffer.from(text),
      Buffer.from(text.replace(/"(\d+)"/, '$1')),
      Buffer.from(text, 'utf16le'),
      Buffer.from(text, 'utf16le').swap16(),
    ])
      assert.deepEqual(readKeyFile(file), rows);
  });

  it('import flags plain words that happen to be valid base64, but not encoded values', () => {
    const isDoubted = (value: string): boolean => {
      const file = JSON.stringify({ header: {}, kvs: [{ key: 'YQ==', value }] });
      return readKeyFile(Buffer.from(file))[0]?.doubt !== undefined;
    };
    const words = ['prod', 'INFO', 'TRUE', 'admin123', 'readOnly', '8080', '/var/lib'];
    assert.deepEqual([...words, 'AAAA', btoa('abc'), 'q7Zx0+Lm'].filter(isDoubted), words);
  });

  it('a malformed key file -> the error and its position', () => {
    for (const [text, fault] of [
      ['{"kvs":[\n {"key":x}]}', { kind: 'syntax', line: 2, column: 9 }],
      ['{"kvs":[1,]} x', { kind: 'syntax', line: 1, column: 11 }],
      ['{\r\n// a\n}', { kind: 'syntax', line: 2, column: 1 }],
      ['{"kvs":', { kind: 'syntax', line: 1, column: 8 }],
      ['[]', { kind: 'noKeys' }],
      ['{"kvs":[{"key":"YQ=="},{"key":"/a b!"}]}', { kind: 'base64', path: 'kvs[1].key' }],
      ['{"kvs":[{"key":"YQ==","value":"on"}]}', { kind: 'base64', path: 'kvs[0].value' }],
      ['{"kvs":[{"key":"YQ=="},{"key":"YQ=="}]}', { kind: 'duplicate', path: 'kvs[1].key' }],
    ] as const)
      assert.throws(() => readKeyFile(Buffer.from(text)), { fault });
  });

  it('generated YAML parses back to the original value', async () => {
    await fc.assert(
      fc.property(
        fc.jsonValue(),
        (value) => JSON.stringify(parse(yamlOf(value))) === JSON.stringify(value),
      ),
    );
  });

  it('Kubernetes objects: truncated or encrypted -> not decoded; unknown kind -> metadata', () => {
    const table = JSON.parse(source('bytes/kubernetes-fields.json'));
    const value = 'k8s\0\n\x09\n\x02v1\x12\x03New\x12\x07\n\x03\n\x01x\x48\x05';
    assert.equal(
      yamlOf(kubernetesObject(table, value)),
      'apiVersion: v1\nkind: New\nmetadata:\n  name: x\nfield9:\n- 5',
    );
    for (const bad of [value.slice(0, -1), 'k8s:enc:aescbc:v1:'])
      assert.equal(kubernetesObject(table, bad), undefined);
  });

  it('the watch feed keeps FEED_CHANGES_MAX events, and counts the skipped ones', () => {
    const feed = new Feed(1);
    const events = Array.from({ length: 7000 }, (_, at) => ({
      type: 0,
      kv: { key: 'k', modRevision: at + 1 },
    }));
    feed.open([below('')]);
    feed.take({ created: true, header: { revision: 6000 }, watchId: 0n, events } as never, 5000);
    assert.deepEqual(
      [feed.matching('').changes.length, feed.seen, feed.matching('').skipped, feed.open([])],
      [FEED_CHANGES_MAX, 7000, 950, 7001],
    );
  });

  it('the watch feed notices a restore, and resumes at a revision that has gone back', () => {
    const feed = new Feed(0);
    const reconnect = (clusterId: bigint, revision: number) => {
      const response = { created: true, header: { clusterId, revision }, watchId: 0n, events: [] };
      feed.open([below('')]);
      const mustReopen = feed.checkRestored(response as never);
      if (!mustReopen) feed.take(response as never, 0);
      return [mustReopen, feed.restoredAt, feed.open([below('')])];
    };
    assert.deepEqual(reconnect(1n, 21), [false, 0, 22]);
    assert.deepEqual(reconnect(1n, 21), [false, 0, 22]);
    assert.deepEqual(reconnect(1n, 3), [true, 3, 4]);
    assert.deepEqual(reconnect(2n, 9), [false, 9, 4]);
  });

  it('the watch feed has each event once and in order, through new ranges and filters', () => {
    const feed = new Feed(0);
    const take = (watchId: bigint, keys: Record<number, string>, created = false) => {
      const events = Object.entries(keys).map(([revision, key]) => ({
        type: 0,
        kv: { key, modRevision: Number(revision) },
      }));
      feed.take({ created, header: { revision: 10 }, watchId, events } as never, 0);
    };
    const revisions = (text: string) => feed.matching(text).changes.map(({ revision }) => revision);
    feed.open([below('a'), below('b')]);
    for (const id of [0n, 1n]) take(id, {}, true);
    assert.deepEqual(revisions('b'), []);
    take(0n, { 11: 'a', 14: 'a' });
    take(1n, { 12: 'b' });
    assert.deepEqual(revisions('b'), [12]);
    assert.equal(feed.open([below('')]), 13);
    take(0n, { 13: 'b', 14: 'a', 15: 'c' });
    assert.deepEqual(revisions(''), [15, 14, 13, 12, 11]);
  });

  it('contrast on every background is at least 4.5 for text, and 3 for borders', () => {
    const luminance = (name: string, scheme: number): number => {
      const hex =
        new RegExp(`--${name}: light-dark\\(#(\\w+), #(\\w+)`).exec(source('colours.css'))?.[
          scheme
        ] ?? '';
      const linear = [...Buffer.from(hex, 'hex')].map(
        (byte) => ((byte / 255 + 0.055) / 1.055) ** 2.4,
      );
      return [0.2126, 0.7152, 0.0722].reduce(
        (sum, weight, at) => sum + weight * (linear[at] ?? Number.NaN),
        0.05,
      );
    };
    for (const front of ['text', 'quiet', 'accent', 'good', 'warn', 'bad', 'violet', 'edge']) {
      for (const ground of [
        'ground',
        'surface',
        'chosen',
        'good-ground',
        'warn-ground',
        'bad-ground',
      ]) {
        const least = Math.min(
          luminance(ground, 1) / luminance(front, 1),
          luminance(front, 2) / luminance(ground, 2),
        );
        assert.ok(least >= (front === 'edge' ? 3 : 4.5), `${front} on ${ground}: ${least}`);
      }
    }
  });
});
