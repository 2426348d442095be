import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { addonDirectories } from '../../../tools/release/embedded/addon-directories.ts';
import { temporaryFolder } from '../../support/processes.ts';

const TEMPORARY = ['/tmp', '/var/tmp', '/dev/shm'];

describe('directories for the addons of the executable', () => {
  const folder = temporaryFolder();
  const dataDir = join(folder, 'not', 'made', 'yet');
  const expected = [...TEMPORARY, folder, process.cwd()];
  after(() => rmSync(folder, { recursive: true }));

  it('TMPDIR comes first, unless it is empty', () => {
    assert.deepEqual(addonDirectories([], { TMPDIR: '/x' }), ['/x', ...TEMPORARY, process.cwd()]);
    assert.deepEqual(addonDirectories([], { TMPDIR: '' }), [...TEMPORARY, process.cwd()]);
  });

  it('include the nearest existing ancestor of --data-dir or ETCD_DATA_DIR', () => {
    for (const args of [
      ['--data-dir', dataDir],
      [`-data-dir=${dataDir}`, '--name=a'],
      ['--data-dir=/usr', `--data-dir=${dataDir}`],
    ]) {
      assert.deepEqual(addonDirectories(args, {}), expected, args.join(' '));
    }
    assert.deepEqual(addonDirectories([], { ETCD_DATA_DIR: dataDir }), expected);
  });

  it('include the data directory from a YAML or JSON configuration file', () => {
    const file = join(folder, 'etcd.conf');
    for (const text of [
      `# data-dir: /usr\r\ndata-dir: ${folder} # a comment\r\n`,
      `\uFEFFdata-dir: '${folder}'`,
      JSON.stringify({ name: 'a', 'data-dir': folder, 'wal-dir': '/usr' }),
    ]) {
      writeFileSync(file, text);
      assert.deepEqual(addonDirectories(['--config-file', file], {}), expected, text);
      assert.deepEqual(addonDirectories([], { ETCD_CONFIG_FILE: file }), expected, text);
    }
  });
});
