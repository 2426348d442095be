/** Opens a backup location. The AWS SDK is loaded only if the location is a bucket. */
import { CodedError } from '../../base/coded-error.ts';
import { reasonOf } from '../../base/error-text.ts';
import { BackupError } from '../backup/backup-error.ts';
import type { BackupStore } from '../backup/store.ts';
import type { BackupLocation } from '../config/backup-url.ts';
import { DirectoryStore } from './directory-store.ts';

/**
 * Returns a store that is set up on first use, so an unusable location cannot keep a member from
 * starting. If the setup fails, that call rejects and the next one tries again. Errors without a
 * code become BACKUP_STORE, prefixed with the location.
 */
export function openStore(location: BackupLocation): BackupStore {
  const createStore = storeFactory(location);
  let opening: Promise<BackupStore> | undefined;
  const open = (): Promise<BackupStore> =>
    (opening ??= createStore().catch((error: unknown) => {
      opening = undefined;
      throw error;
    }));
  const rethrow = (error: unknown): never => {
    const name =
      'folder' in location ? location.folder : `s3://${location.bucket}/${location.prefix}`;
    throw error instanceof CodedError
      ? error
      : new BackupError('BACKUP_STORE', `${name}: ${reasonOf(error)}`, error);
  };
  const call = <T>(use: (store: BackupStore) => Promise<T>): Promise<T> =>
    open().then(use).catch(rethrow);
  return {
    list: (prefix) => call((store) => store.list(prefix)),
    directories: () => call((store) => store.directories()),
    write: (name, content) => call((store) => store.write(name, content)),
    remove: (name) => call((store) => store.remove(name)),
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
  // Import now, not on first use: a follower may first need the SDK when it is elected, after an
  // upgrade has replaced the installed files.
  const loading = import('./bucket-store.ts');
  // A failure is reported by the first call that needs the store.
  loading.catch(() => undefined);
  return async () => (await loading).BucketStore.open(location);
}
