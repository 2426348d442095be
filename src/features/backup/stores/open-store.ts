/** Opens a backup location. The AWS SDK is loaded only if the location is a bucket. */

import { InvariantError } from '../../../base/assert.ts';
import { CodedError } from '../../../base/coded-error.ts';
import { messageOf } from '../../../base/error-text.ts';
import type { BackupLocation } from '../../../member/config/backup-url.ts';
import { BackupError } from '../backup-error.ts';
import type { BackupStore } from '../store.ts';
import { DirectoryStore } from './directory-store.ts';

/**
 * Returns a store that is set up on first use, so an unusable location cannot keep a member from
 * starting. If the setup fails, that call rejects and the next one tries again. Errors without a
 * code become BACKUP_STORE, prefixed with the location. Once it is closed, calls reject, and reads
 * fail at their next chunk.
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
    throw error instanceof CodedError || error instanceof InvariantError
      ? error
      : new BackupError('BACKUP_STORE', `${name}: ${messageOf(error)}`, error);
  };
  let isClosed = false;
  const checkOpen = (): void => {
    if (isClosed) rethrow('closed');
  };
  const inFlight = new Set<Promise<void>>();
  /** Returns the function that ends the call. */
  const beginCall = (): (() => void) => {
    checkOpen();
    let end = (): void => undefined;
    const ended = new Promise<void>((resolve) => {
      end = resolve;
    });
    inFlight.add(ended);
    void ended.then(() => inFlight.delete(ended));
    return end;
  };
  const call = async <T>(use: (store: BackupStore) => Promise<T>): Promise<T> => {
    const end = beginCall();
    return open().then(use).catch(rethrow).finally(end);
  };
  return {
    list: (prefix) => call((store) => store.list(prefix)),
    directories: () => call((store) => store.directories()),
    write: (name, content) => call((store) => store.write(name, content)),
    remove: (name) => call((store) => store.remove(name)),
    async close() {
      isClosed = true;
      await opening?.then((store) => store.close()).catch(() => undefined);
      await Promise.all(inFlight);
    },
    async *read(name) {
      const end = beginCall();
      try {
        for await (const chunk of (await open()).read(name)) {
          checkOpen();
          yield chunk;
        }
      } catch (error) {
        rethrow(error);
      } finally {
        end();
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
