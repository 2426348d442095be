import assert from 'node:assert/strict';
import { dirname, join } from 'node:path';
import { ETCD_TS, etcdLine, run } from './processes.ts';

/**
 * Returns the arguments with which `etcdutl snapshot restore` turns a snapshot of etcd-ts into a
 * directory that the installed etcd starts on. etcd 3.6 rejects version 3.7, so it gets a migrated
 * database next to `file`, which has no checksum; 3.5 does not check the version.
 */
export async function snapshotForEtcd(file: string): Promise<string[]> {
  if (etcdLine() !== '3.6') return [file];
  const tool = join(dirname(ETCD_TS), 'etcdutl-ts.js');
  const dataDir = `${file}.data`;
  for (const command of [
    ['snapshot', 'restore', file],
    ['migrate', '--target-version=3.6'],
  ]) {
    const args = [tool, ...command, `--data-dir=${dataDir}`];
    const { code, stderr } = await run(process.execPath, args, { timeoutMs: 200_000 });
    assert.equal(code, 0, stderr);
  }
  return [join(dataDir, 'member', 'snap', 'db'), '--skip-hash-check'];
}
