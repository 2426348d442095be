/** Restores a snapshot with the server's own `etcdutl`, and starts a member on the result. */
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { freePort, MemberProcess, realTool, run } from '../../test/support/processes.ts';
import { BenchError } from '../bench-error.ts';
import type { StoreOptions } from './servers.ts';

const ETCDUTL_TS = fileURLToPath(new URL('../../bin/etcdutl-ts.js', import.meta.url));
const RESTORE_MS_MAX = 1_800_000;

/** The command that restores snapshots for `kind`. Throws BENCH_OPTIONS if there is none. */
export function etcdutlOf(kind: StoreOptions['kind']): readonly [string, ...string[]] {
  if (kind === 'etcd-ts') return [process.execPath, ETCDUTL_TS];
  const etcdutl = realTool('etcdutl');
  if (etcdutl !== undefined) return [etcdutl];
  throw new BenchError('BENCH_OPTIONS', 'no etcdutl in ETCD_BIN_DIR or on the PATH');
}

/**
 * Restores `file` as a cluster of one member in `folder`, and launches that member, which the caller
 * must dispose of. `ms` is the duration of the restore command alone. Throws BENCH_ANSWER.
 */
export async function restoreSnapshot(
  file: string,
  folder: string,
  options: StoreOptions,
): Promise<{ readonly ms: number; readonly member: MemberProcess }> {
  const name = 'restored';
  const peerPort = await freePort();
  const peerUrl = `http://127.0.0.1:${peerPort}`;
  const [command, ...script] = etcdutlOf(options.kind);
  const flags = [
    `--data-dir=${join(folder, 'data')}`,
    `--name=${name}`,
    `--initial-cluster=${name}=${peerUrl}`,
    `--initial-advertise-peer-urls=${peerUrl}`,
  ];
  const args = [...script, 'snapshot', 'restore', file, ...flags];
  const startedAtMs = performance.now();
  const { code, stderr } = await run(command, args, { timeoutMs: RESTORE_MS_MAX });
  const ms = performance.now() - startedAtMs;
  if (code !== 0) throw new BenchError('BENCH_ANSWER', `failed to restore ${file}: ${stderr}`);
  return { ms, member: await MemberProcess.launch({ ...options, name, folder, peerPort }) };
}
