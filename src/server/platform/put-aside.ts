/** Keeps what a member has found wrong in its data directory, for somebody to look at: the last of each kind. */
import { writeFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import { CodedError } from '../../base/coded-error.ts';
import { sealed } from '../care/backup/store.ts';
import type { Config } from '../config/config.ts';
import type { StateSnapshot } from '../snapshot/state-snapshot.ts';
import { NodeFileSystem } from './node-file-system.ts';

/** Writes a snapshot file; resolves to its path. */
export async function putStateAside({ dataDir }: Config, state: StateSnapshot): Promise<string> {
  const path = resolve(dataDir, 'wrong-state.db');
  await writeFile(path, sealed(state.chunks()), { mode: 0o600 });
  return path;
}

/** Whether a start has failed because bytes on the disk are not those that were written. */
export function isDamagedData(error: unknown): boolean {
  if (!(error instanceof CodedError)) return false;
  return (
    /^(?:BACKEND_CORRUPT|WAL_CRC_MISMATCH|WAL_CORRUPT)$/.test(String(error.code)) ||
    isDamagedData(error.cause)
  );
}

/** Leaves the member without data; returns where that is now. Throws FileError. */
export function putDataAside({ dataDir, walDir }: Config): string[] {
  const files = new NodeFileSystem();
  return [...(walDir === '' ? [] : [resolve(walDir)]), resolve(dataDir, 'member')].map((folder) => {
    const aside = `${folder}.damaged`;
    if (files.stat(aside) !== undefined) files.removeTree(aside);
    files.rename(folder, aside);
    files.syncDirectory(resolve(folder, '..'));
    return aside;
  });
}
