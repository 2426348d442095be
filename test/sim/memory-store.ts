/** The place of a backup in memory. */
import { concatBytes, copyBytes } from '../../src/base/bytes.ts';
import { BackupError } from '../../src/features/backup/backup-error.ts';
import type { BackupStore } from '../../src/features/backup/store.ts';

/** `step` stands before each call and behind each write: it may take time, or fail. */
export function memoryStore(
  files: Map<string, Uint8Array>,
  step = () => Promise.resolve(),
): BackupStore {
  return {
    list: (prefix = '') =>
      step().then(() => [...files.keys()].filter((name) => name.startsWith(prefix))),
    directories: () =>
      step().then(() => [
        ...new Set([...files.keys()].flatMap((name) => name.split('/').slice(0, -1).slice(0, 1))),
      ]),
    remove: (name) => step().then(() => void files.delete(name)),
    close: async () => undefined,
    async write(name, content) {
      const chunks = [];
      await step();
      for await (const chunk of content) chunks.push(copyBytes(chunk));
      files.set(name, concatBytes(chunks));
      await step();
    },
    async *read(name) {
      await step();
      const bytes = files.get(name);
      if (bytes === undefined) throw new BackupError('BACKUP_MISSING', `there is no ${name}`);
      yield* [bytes.subarray(0, -5), bytes.subarray(-5)];
    },
  };
}
