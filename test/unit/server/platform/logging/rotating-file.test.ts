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

/** Opens a log file in a new directory, with a clock that advances one minute per write. */
function openLog(name: string, rotation: Partial<typeof ROTATION>, present: string[] = []) {
  const directory = join(root, name);
  mkdirSync(directory);
  for (const file of present) writeFileSync(join(directory, file), file);
  let nowMs = START_MS;
  const file = new RotatingFile(
    join(directory, 'a.log'),
    { rotation: { ...ROTATION, ...rotation } },
    () => nowMs,
  );
  return {
    directory,
    file,
    write: (text: string): void => {
      nowMs += 60_000;
      writeSync(file.descriptorFor(text.length), text);
    },
    files: (): string[] => readdirSync(directory).sort(),
  };
}

describe('RotatingFile', () => {
  it('rotates before a write would exceed the size limit, and keeps the file mode', async () => {
    const { directory, file, write, files } = openLog('full', {}, ['a.log']);
    chmodSync(join(directory, 'a.log'), 0o640);
    for (const text of ['12345', '6', 'longer than a file may be', 'x']) write(text);
    await file.cleanupDone;
    const names = [
      'a-2026-01-02T03-06-05.006.log',
      'a-2026-01-02T03-07-05.006.log',
      'a-2026-01-02T03-08-05.006.log',
    ];
    assert.deepEqual(files(), [...names, 'a.log']);
    const texts = files().map((name) => readFileSync(join(directory, name), 'utf8'));
    assert.deepEqual(texts, ['a.log12345', '6', 'longer than a file may be', 'x']);
    assert.equal(statSync(join(directory, 'a.log')).mode & 0o777, 0o640);
    return file.close();
  });

  it('removes only rotated files beyond the count or age limit, including .gz files', async () => {
    const old = 'a-2025-12-01T00-00-00.000.log.gz';
    const others = ['a-notes.log', 'ab.log', 'b-2020-01-01T00-00-00.000.log'];
    const aged = openLog('aged', { ageDaysMax: 5 }, [
      old,
      'a-2026-01-01T00-00-00.000.log',
      ...others,
    ]);
    await aged.file.cleanupDone;
    assert.deepEqual(aged.files(), ['a-2026-01-01T00-00-00.000.log', 'a.log', ...others].sort());
    const counted = openLog('counted', { backupsMax: 2 }, [old, ...others]);
    for (const text of ['1234567', '2234567', '3234567']) counted.write(text);
    await counted.file.cleanupDone;
    const kept = ['a-2026-01-02T03-06-05.006.log', 'a-2026-01-02T03-07-05.006.log'];
    assert.deepEqual(counted.files(), [...kept, 'a.log', ...others].sort());
    assert.ok(START_MS - Date.UTC(2026, 0, 1) < 5 * DAY_MS);
  });

  it('compression keeps the file mode, and redoes an interrupted .gz file', async () => {
    const left = 'a-2026-01-01T00-00-00.000.log';
    const { directory, file, write, files } = openLog('packed', { isCompressed: true }, [
      left,
      `${left}.gz`,
    ]);
    chmodSync(join(directory, 'a.log'), 0o600);
    for (const text of ['1234567', '2234567']) write(text);
    await file.cleanupDone;
    assert.equal(statSync(join(directory, files()[1] ?? '')).mode & 0o777, 0o600);
    assert.deepEqual(files(), [`${left}.gz`, 'a-2026-01-02T03-06-05.006.log.gz', 'a.log']);
    const texts = files()
      .slice(0, 2)
      .map((name) => gunzipSync(readFileSync(join(directory, name))).toString());
    assert.deepEqual(texts, [left, '1234567']);
  });

  it('keeps appending to the file if rotation fails', async () => {
    const { directory, file, write } = openLog('stuck', {});
    write('1234567');
    rmSync(directory, { recursive: true });
    write('2234567');
    await file.cleanupDone;
    assert.equal(fstatSync(file.descriptorFor(0)).size, 14);
  });
});
