/** Opens a stopped member's state for reading, with the writes that only its WAL has. */
import { CodedError } from '../../base/coded-error.ts';
import type { Logger } from '../../base/ports/logger.ts';
import { backendSource } from '../../member/state-transfer/backend-source.ts';
import { catchUp } from './export/catch-up.ts';
import { openOwn } from './export/migrate-own.ts';
import {
  type DataDirPaths,
  layoutOf,
  type OwnState,
  openStoppedState,
  type StoppedState,
} from './open-data-dir.ts';
import type { StoppedPorts } from './ports.ts';
import { readOnlyPorts } from './read-only.ts';

const ignore = (): void => undefined;
export const SILENT: Logger = {
  debug: ignore,
  info: ignore,
  warn: ignore,
  error: ignore,
  fatal: ignore,
  contained: ignore,
};

/**
 * The backend of a killed member can lack its last second of writes. If the WAL is stored elsewhere or
 * cannot be replayed, the backend is read alone, as etcd's tools do, with a warning. Rejects as
 * `layoutOf` does.
 */
export async function openCurrentState(
  paths: DataDirPaths,
  ports: StoppedPorts,
  logger: Logger,
): Promise<StoppedState> {
  const isOwn = (await layoutOf(paths, readOnlyPorts(ports))) === 'etcd-ts';
  let reason = isOwn ? `${paths.wal} does not exist` : "the directory is etcd's";
  try {
    if (isOwn && ports.files.stat(paths.wal) !== undefined) return await replayWal(paths, ports);
  } catch (error) {
    if (!(error instanceof CodedError)) throw error;
    reason = error.message;
  }
  const state = await openStoppedState(paths, readOnlyPorts(ports));
  logger.warn('the WAL is not read; if the member was killed, its last writes may be missing', {
    reason,
  });
  return state;
}

async function replayWal(paths: DataDirPaths, stopped: StoppedPorts): Promise<OwnState> {
  const ports = readOnlyPorts({ ...stopped, logger: SILENT, yieldTurn: () => Promise.resolve() });
  const storage = await openOwn({ paths }, ports);
  const { backend } = storage;
  const close = (): Promise<void> => backend.close();
  try {
    await catchUp(storage, ports);
    return { layout: 'etcd-ts', paths, backend, source: backendSource(backend), close };
  } catch (error) {
    await close();
    throw error;
  }
}
