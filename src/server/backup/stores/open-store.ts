/** Opens the place of a backup. The client of S3 is loaded only for a bucket. */
import { CodedError } from '../../../base/coded-error.ts';
import { reasonOf } from '../../../base/error-text.ts';
import type { BackupLocation } from '../../config/backup-url.ts';
import { BackupError } from '../archive/backup-error.ts';
import type { BackupStore } from '../archive/store.ts';
import { DirectoryStore } from './directory-store.ts';

/** Never throws. If the store cannot be set up, the call that needs it rejects and the next call tries again. */
export function openStore(location: BackupLocation): BackupStore {
  const createStore = storeFactory(location);
  let opening: Promise<BackupStore> | undefined;
  const open = (): Promise<BackupStore> =>
    (opening ??= createStore().catch((error: unknown) => {
      opening = undefined;
      throw error;
    }));
  const rethrow = (error: unknown): never => {
    const name = 'folder' in location ? location.folder : `s3://${location.bucket}/${location.prefix}`;
    throw error instanceof CodedError
      ? error
      : new BackupError('BACKUP_STORE', `${name}: ${reasonOf(error)}`, error);
  };
  return {
    list: (prefix) =>
      open()
        .then((store) => store.list(prefix))
        .catch(rethrow),
    directories: () =>
      open()
        .then((store) => store.directories())
        .catch(rethrow),
    write: (name, content) =>
      open()
        .then((store) => store.write(name, content))
        .catch(rethrow),
    remove: (name) =>
      open()
        .then((store) => store.remove(name))
        .catch(rethrow),
    close: () => void opening?.then((store) => store.close()).catch(() => undefined),
    async *read(name) {
      try {
        yield* (await open()).read(name);
      } catch (error) {
        rethrow(error);
      }
    },
  };
}

function storeFactory(location: BackupLocation): () => Promise<BackupStore> {
  if ('folder' in location) return async () => new DirectoryStore(location.folder);
  // Loaded now: a follower may first need the client after an upgrade has replaced its files.
  const loading = import('./bucket-store.ts');
  // A failure is reported by the first call that needs the store.
  loading.catch(() => undefined);
  return async () => (await loading).BucketStore.open(location);
}
