/** Saves a diverged state in the data directory before it is replaced. */
import { open, rm, writeFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import type { Config } from '../../../member/config/config.ts';
import { freeName } from '../../../member/data-dir/free-path.ts';
import { appendChecksum } from '../../../member/state-transfer/append-checksum.ts';
import type { StateSnapshot } from '../../../member/state-transfer/state-snapshot.ts';
import { NodeFileSystem } from './node-file-system.ts';

/**
 * Writes the state as a snapshot file, `wrong-state.db` or the next free numbered name, and
 * resolves to its path once it is durable. The file is renamed into place, so that a crash cannot
 * leave a partial one under that name.
 */
export async function quarantineState(
  { dataDir }: Pick<Config, 'dataDir'>,
  state: Pick<StateSnapshot, 'chunks'>,
): Promise<string> {
  const files = new NodeFileSystem();
  const partial = resolve(dataDir, 'wrong-state.tmp');
  const file = await open(partial, 'w', 0o600);
  try {
    await writeFile(file, appendChecksum(state.chunks()));
    await file.sync();
    const names = await files.background.list(dataDir);
    const path = resolve(
      dataDir,
      freeName((name) => names.includes(name), 'wrong-state', '.db'),
    );
    await files.background.rename(partial, path);
    await files.background.syncDirectory(resolve(dataDir));
    return path;
  } finally {
    await file.close();
    await rm(partial, { force: true });
  }
}
