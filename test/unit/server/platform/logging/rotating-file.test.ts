import assert from 'node:assert/strict';
import {
  chmodSync,
  fstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { RotatingFile } from '../../../../../src/server/platform/logging/rotating-file.ts';

const root = mkdtempSync(join(tmpdir(), 'etcd-ts-rotation-'));
after(() => rmSync(root, { recursive: true }));

const START_MS = Date.UTC(2026, 0, 2, 3, 4, 5, 6);
const DAY_MS = 24 * 60 * 60 * 1000;
const ROTATION = {
  fileBytesMax: 10,
  ageDaysMax: 0,
  backupsMax: 0,
  isLocalTime: false,
  isCompressed: false,
};

/** Opens a file in a folder of its own, with a clock that goes on by a minute at each write. */
function opened(name: string, rotation: Partial<typeof ROTATION>, present: string[] = []) {
  const folder = join(root, name);
  mkdirSync(folder);
  for (const file of present) writeFileSync(join(folder, file), file);
  let nowMs = START_MS;
  const file = new RotatingFile(
    join(folder, 'a.log'),
    { rotation: { ...ROTATION, ...rotation } },
    () => nowMs,
  );
  return {
    folder,
    file,
    write: (text: string): void => {
      nowMs += 60_000;
      writeSync(file.descriptorFor(text.length), text);
    },
    files: (): string[] => readdirSync(folder).sort(),
  };
}

describe('RotatingFile', () => {
  it('what would not fit any more begins a new file; the old one keeps its mode', async () => {
    const { folder, file, write, files } = opened('full', {}, ['a.log']);
    chmodSync(join(folder, 'a.log'), 0o640);
    for (const text of ['12345', '6', 'longer than a file may be', 'x']) write(text);
    await file.tidied;
    const names = [
      'a-2026-01-02T03-06-05.006.log',
      'a-2026-01-02T03-07-05.006.log',
      'a-2026-01-02T03-08-05.006.log',
    ];
    assert.deepEqual(files(), [...names, 'a.log']);
    const texts = files().map((name) => readFileSync(join(folder, name), 'utf8'));
    assert.deepEqual(texts, ['a.log12345', '6', 'longer than a file may be', 'x']);
    assert.equal(statSync(join(folder, 'a.log')).mode & 0o777, 0o640);
    return file.close();
  });

  it('too many, or too old -> removed, and nothing else; compressed ones count, too', async () => {
    const old = 'a-2025-12-01T00-00-00.000.log.gz';
    const others = ['a-notes.log', 'ab.log', 'b-2020-01-01T00-00-00.000.log'];
    const aged = opened('aged', { ageDaysMax: 5 }, [
      old,
      'a-2026-01-01T00-00-00.000.log',
      ...others,
    ]);
    await aged.file.tidied;
    assert.deepEqual(aged.files(), ['a-2026-01-01T00-00-00.000.log', 'a.log', ...others].sort());
    const counted = opened('counted', { backupsMax: 2 }, [old, ...others]);
    for (const text of ['1234567', '2234567', '3234567']) counted.write(text);
    await counted.file.tidied;
    const kept = ['a-2026-01-02T03-06-05.006.log', 'a-2026-01-02T03-07-05.006.log'];
    assert.deepEqual(counted.files(), [...kept, 'a.log', ...others].sort());
    assert.ok(START_MS - Date.UTC(2026, 0, 1) < 5 * DAY_MS);
  });

  it('compressed with the same permissions, also what was left half done', async () => {
    const left = 'a-2026-01-01T00-00-00.000.log';
    const { folder, file, write, files } = opened('packed', { isCompressed: true }, [
      left,
      `${left}.gz`,
    ]);
    chmodSync(join(folder, 'a.log'), 0o600);
    for (const text of ['1234567', '2234567']) write(text);
    await file.tidied;
    assert.equal(statSync(join(folder, files()[1] ?? '')).mode & 0o777, 0o600);
    assert.deepEqual(files(), [`${left}.gz`, 'a-2026-01-02T03-06-05.006.log.gz', 'a.log']);
    const texts = files()
      .slice(0, 2)
      .map((name) => gunzipSync(readFileSync(join(folder, name))).toString());
    assert.deepEqual(texts, [left, '1234567']);
  });

  it('it cannot be put away -> it grows', async () => {
    const { folder, file, write } = opened('stuck', {});
    write('1234567');
    rmSync(folder, { recursive: true });
    write('2234567');
    await file.tidied;
    assert.equal(fstatSync(file.descriptorFor(0)).size, 14);
  });
});
