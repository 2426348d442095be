/** Opens the place of a backup. The client of S3 is loaded only for a bucket. */
import { CodedError } from '../../../base/coded-error.ts';
import { reasonOf } from '../../../base/error-text.ts';
import type { BackupStore } from '../../care/backup/store.ts';
import { CareError } from '../../care/chore.ts';
import type { BackupPlace } from '../../config/backup-url.ts';
import { FolderStore } from './folder-store.ts';

export function openStore(place: BackupPlace): BackupStore {
  const opened: Promise<BackupStore> =
    'folder' in place
      ? Promise.resolve(new FolderStore(place.folder))
      : import('./bucket-store.ts').then(({ BucketStore }) => new BucketStore(place));
  const failed = (error: unknown): never => {
    const name = 'folder' in place ? place.folder : `s3://${place.bucket}/${place.prefix}`;
    throw error instanceof CodedError
      ? error
      : new CareError('BACKUP_STORE', `${name}: ${reasonOf(error)}`, error);
  };
  return {
    list: (prefix) => opened.then((store) => store.list(prefix)).catch(failed),
    directories: () => opened.then((store) => store.directories()).catch(failed),
    write: (name, content) => opened.then((store) => store.write(name, content)).catch(failed),
    remove: (name) => opened.then((store) => store.remove(name)).catch(failed),
    close: () => void opened.then((store) => store.close()),
    async *read(name) {
      try {
        yield* (await opened).read(name);
      } catch (error) {
        failed(error);
      }
    },
  };
}
