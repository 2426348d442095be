/** Computes the hash of the HashKV RPC offline, from files. */
import { equalBytes } from '../../base/bytes.ts';
import type { Revision } from '../../base/ids.ts';
import type { Logger } from '../../base/ports/logger.ts';
import { type DatabaseSource } from '../../member/state-transfer/backend-source.ts';
import {
  hashRows,
  loadMeta,
  MetaKey,
  type OrMvccError,
  type RevisionHash,
  readRevisionKey,
} from '../../mvcc/index.ts';
import { openCurrentState } from './current-state.ts';
import { fileSource } from './database-source.ts';
import { dataDirPaths, withDatabase } from './open-data-dir.ts';
import type { StoppedPorts } from './ports.ts';

const COMPACTIONS = [MetaKey.scheduledCompactRev, MetaKey.finishedCompactRev];

/**
 * Hashes all revisions up to `revision`; 0 means the latest. `path` is a database file, a snapshot
 * file or a data directory. Rejects with OFFLINE_REFUSED if it is in use,
 * with BboltError, BackendError or FileError, and on malformed rows.
 */
export async function hashKv(
  path: string,
  revision: Revision,
  ports: StoppedPorts,
  logger: Logger,
): Promise<OrMvccError<RevisionHash>> {
  if (ports.files.stat(path)?.isDirectory !== true) {
    return withDatabase(path, ports, (file) => hashOf(fileSource(file), revision));
  }
  const state = await openCurrentState(dataDirPaths(path), ports, logger);
  try {
    // Rejects if the backend has lost a write batch.
    if (state.layout === 'etcd-ts') await loadMeta(state.backend);
    return await hashOf(state.source, revision);
  } finally {
    await state.close();
  }
}

async function hashOf(
  source: DatabaseSource,
  revision: Revision,
): Promise<OrMvccError<RevisionHash>> {
  const compacted: Revision[] = [];
  for await (const rows of source.rows('meta')) {
    for (const { key, value } of rows) {
      if (COMPACTIONS.some((name) => equalBytes(name, key))) {
        compacted.push(readRevisionKey(value).main);
      }
    }
  }
  const compactRevision = compacted.length === 0 ? undefined : Math.max(...compacted);
  return hashRows({ rows: () => source.rows('key'), compactRevision }, revision);
}
