import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { LevelBackend } from '../../../../../src/server/disk-backend/level-backend.ts';
import { linuxFileLocks } from '../../../../../src/server/platform/files/linux-file-locks.ts';
import { moduleUrl } from '../../../../support/project.ts';

const BACKEND = fileURLToPath(moduleUrl('src/server/disk-backend/level-backend'));
const HOLDER = `
  const { LevelBackend } = await import(${JSON.stringify(BACKEND)});
  await LevelBackend.open(process.argv[1], 'create');
  console.log('locked');
  setInterval(() => {}, 1000);
`;

const skip = !existsSync('/proc/locks') && 'there is no /proc/locks';

describe('linux file locks', { skip }, () => {
  it('reports only files that another process has locked', async (t) => {
    const directory = mkdtempSync(join(tmpdir(), 'etcd-ts-locks-'));
    t.after(() => rmSync(directory, { recursive: true }));
    const [own, free, theirs] = [
      join(directory, 'own'),
      join(directory, 'free'),
      join(directory, 'theirs'),
    ];
    writeFileSync(free, '');
    const backend = await LevelBackend.open(own, 'create');
    const holder = spawn(process.execPath, ['--input-type=module', '-e', HOLDER, theirs]);
    const exited = new Promise((resolve) => holder.once('exit', resolve));
    await new Promise((resolve) => holder.stdout.once('data', resolve));
    const paths = [join(own, 'LOCK'), free, join(theirs, 'LOCK')];
    assert.deepEqual(linuxFileLocks.lockedByOthers(paths), [join(theirs, 'LOCK')]);
    holder.kill('SIGKILL');
    await exited;
    assert.deepEqual(linuxFileLocks.lockedByOthers(paths), []);
    await backend.close();
  });
});
