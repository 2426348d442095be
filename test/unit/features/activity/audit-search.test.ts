import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import { it } from 'node:test';
import { gzipSync } from 'node:zlib';
import { AuditSearch, rewoundLine } from '../../../../src/features/activity/wiring/audit-search.ts';
import { KVService } from '../../../../src/pb/index.ts';
import { requestText } from '../../../../src/server/request-log/audit-log.ts';
import { temporaryFolder } from '../../../support/processes.ts';

/** Two lines for each revision. Only the second line of an odd revision is a write. */
function linesOf(first: number): string {
  return Array.from({ length: 40_000 }, (_, at) => {
    const revision = first + (at >> 1);
    const request = at === 7 ? ',"revision":70001,"changed":true,' : undefined;
    const changed = at % 4 === 3 || undefined;
    return `${JSON.stringify({ call: '/Put', user: `u${revision}`, request, revision, changed, code: 'OK' })}\n`;
  }).join('');
}

it('the audit search finds the write that created a revision in every retained file, and no read', async (t) => {
  const directory = temporaryFolder();
  t.after(() => rmSync(directory, { recursive: true }));
  writeFileSync(`${directory}/audit-2026-01-01T00-00-00.000.log`, linesOf(10_000));
  writeFileSync(`${directory}/audit-2026-01-02T00-00-00.000.log.gz`, gzipSync(linesOf(30_000)));
  writeFileSync(`${directory}/audit-2026-01-03T00-00-00.000.log`, linesOf(50_000));
  writeFileSync(`${directory}/audit.log`, '');
  const written = [10_001, 19_999, 29_999, 30_001, 44_445, 49_999, 50_001, 69_999];
  const changes = [...written, 5, 30_000, 60_000, 70_001];
  const search = new AuditSearch(changes, new AbortController().signal);
  await search.run(`${directory}/audit.log`);
  assert.deepEqual(
    search.found.map(({ user }) => user).sort(),
    written.map((revision) => `u${revision}`),
  );
  await assert.rejects(new AuditSearch(changes, AbortSignal.abort()).run(`${directory}/audit.log`));
});

async function usersOf(path: string, revisions: number[]): Promise<string[]> {
  const search = new AuditSearch(revisions, new AbortController().signal);
  await search.run(path);
  return search.found.map(({ user }) => user).sort();
}

it('long runs of denials hide no write, and a rewind hides the writes that it has undone', async (t) => {
  const directory = temporaryFolder();
  t.after(() => rmSync(directory, { recursive: true }));
  const write = (revision: number, user = `u${revision}`) =>
    `${JSON.stringify({ call: '/Put', user, revision, changed: true, code: 'OK' })}\n`;
  const denials = '{"call":"/Range","code":"PermissionDenied"}\n'.repeat(30_000);
  const [path, old] = [`${directory}/audit.log`, `${directory}/audit-2026-01-01T00-00-00.000.log`];
  writeFileSync(old, [2, 3, 4, 5, 6].map((revision) => write(revision)).join(denials));
  assert.deepEqual(await usersOf(path, [2, 3, 4, 5, 6]), ['u2', 'u3', 'u4', 'u5', 'u6']);
  assert.equal(await rewoundLine(old, 6), undefined);
  writeFileSync(path, `${await rewoundLine(old, 3)}${write(5, 'new')}`);
  assert.deepEqual(await usersOf(path, [2, 3, 4, 5, 6]), ['new', 'u2', 'u3']);
  await assert.rejects(usersOf('/dev/null', [2]), /not a regular file/);
});

it('a search by key finds the newest writes that name it, in all files, but none that a rewind has undone', async (t) => {
  const directory = temporaryFolder();
  t.after(() => rmSync(directory, { recursive: true }));
  const line = (revision: number, method: string, request: string) =>
    `${JSON.stringify({ call: `/etcdserverpb.KV/${method}`, request, revision, changed: true })}\n`;
  const old = [
    line(2, 'Put', 'key:"b" '),
    line(3, 'Put', 'key:"bb" '),
    line(4, 'DeleteRange', 'key:"a" range_end:"b" '),
    line(5, 'DeleteRange', 'key:"a" range_end:"\\000" '),
    line(7, 'Put', 'key:"b" '),
  ];
  writeFileSync(`${directory}/audit-2026-01-01T00-00-00.000.log.gz`, gzipSync(old.join('')));
  writeFileSync(
    `${directory}/audit.log`,
    `{"ts":"","event":"rewound","revision":6,"previous":7}\n${line(8, 'Put', 'key:"b" ')}${line(9, 'Put', 'key:"b" ')}`,
  );
  const revisions = async (end: string, limit: number) => {
    const search = new AuditSearch([], new AbortController().signal);
    const keys = { key: Buffer.from('b'), rangeEnd: Buffer.from(end), maxRevision: 8, limit };
    await search.runByKey(`${directory}/audit.log`, keys);
    return search.writes.map(({ change }) => change?.revision);
  };
  assert.deepEqual(await revisions('', 9), [8, 5, 2]);
  assert.deepEqual(await revisions('c', 9), [8, 5, 3, 2]);
  assert.deepEqual(await revisions('c', 2), [8, 5]);
});

it('a search by key parses only the lines that can name it, also if the log escapes the key', async (t) => {
  const directory = temporaryFolder();
  t.after(() => rmSync(directory, { recursive: true }));
  const { path, request } = KVService.methods.Put;
  const keys = ['/a.b', '/a"b', '/a/\u00e9', '/axb', '/b', '\\'];
  const lines = keys.map((key, at) => {
    const text = requestText(path, request.encode(request.create({ key: Buffer.from(key) })));
    return `${JSON.stringify({ call: path, request: text, revision: at + 2, changed: true })}\n`;
  });
  writeFileSync(`${directory}/audit.log`, lines.join(''));
  const revisions = async (key: string, end = '') => {
    const search = new AuditSearch([], new AbortController().signal);
    const range = { key: Buffer.from(key), rangeEnd: Buffer.from(end) };
    await search.runByKey(`${directory}/audit.log`, { ...range, maxRevision: 9, limit: 9 });
    return search.writes.map(({ change }) => change?.revision);
  };
  for (const [at, key] of keys.entries()) assert.deepEqual(await revisions(key), [at + 2]);
  assert.deepEqual(await revisions('/a', '/b'), [5, 4, 3, 2]);
  assert.deepEqual(await revisions('/b', '\0'), [7, 6]);
  const parse = t.mock.method(JSON, 'parse');
  await revisions('/a.b');
  assert.equal(parse.mock.callCount(), 1);
});
