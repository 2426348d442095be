/** Opens the place of a backup. The client of S3 is loaded only for a bucket. */
import { CodedError } from '../../../base/coded-error.ts';
import { reasonOf } from '../../../base/error-text.ts';
import type { BackupLocation } from '../../config/backup-url.ts';
import { BackupError } from '../archive/backup-error.ts';
import type { BackupStore } from '../archive/store.ts';
import { DirectoryStore } from './directory-store.ts';

/** Never throws. If the store cannot be set up, the call that needs it rejects and the next call tries again. */
export function openStore(place: BackupLocation): BackupStore {
  const createStore = storeFactory(place);
  let opening: Promise<BackupStore> | undefined;
  const open = (): Promise<BackupStore> =>
    (opening ??= createStore().catch((error: unknown) => {
      opening = undefined;
      throw error;
    }));
  const failed = (error: unknown): never => {
    const name = 'folder' in place ? place.folder : `s3://${place.bucket}/${place.prefix}`;
    throw error instanceof CodedError
      ? error
      : new BackupError('BACKUP_STORE', `${name}: ${reasonOf(error)}`, error);
  };
  return {
    list: (prefix) =>
      open()
        .then((store) => store.list(prefix))
        .catch(failed),
    directories: () =>
      open()
        .then((store) => store.directories())
        .catch(failed),
    write: (name, content) =>
      open()
        .then((store) => store.write(name, content))
        .catch(failed),
    remove: (name) =>
      open()
        .then((store) => store.remove(name))
        .catch(failed),
    close: () => void opening?.then((store) => store.close()).catch(() => undefined),
    async *read(name) {
      try {
        yield* (await open()).read(name);
      } catch (error) {
        failed(error);
      }
    },
  };
}

function storeFactory(place: BackupLocation): () => Promise<BackupStore> {
  if ('folder' in place) return async () => new DirectoryStore(place.folder);
  // Loaded now: a follower may first need the client after an upgrade has replaced its files.
  const loading = import('./bucket-store.ts');
  // A failure is reported by the first call that needs the store.
  loading.catch(() => undefined);
  return async () => (await loading).BucketStore.open(place);
}
