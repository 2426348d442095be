/**
 * The pointer file `current`, which names the numbered directory of the current backend: a decimal
 * number and a newline. It is replaced atomically, so a crash leaves the old or the new pointer.
 */
import { latin1 } from '../../base/bytes.ts';
import { BackendError } from '../../base/ports/backend.ts';
import type { FileSystem } from '../../base/ports/file-system.ts';
import { utf8Bytes } from '../../base/utf8.ts';

const POINTER = 'current';
const POINTER_NEW = 'current.tmp';

/** The number in the pointer, or undefined when there is no pointer yet. Throws BACKEND_CORRUPT. */
export function readPointer(files: FileSystem, folder: string): number | undefined {
  const path = `${folder}/${POINTER}`;
  if (files.stat(path) === undefined) return undefined;
  return parsePointer(files.readFile(path), path);
}

/** {@link readPointer} for a serving member. */
export async function readPointerAsync(
  { background }: FileSystem,
  folder: string,
): Promise<number | undefined> {
  const path = `${folder}/${POINTER}`;
  if ((await background.stat(path)) === undefined) return undefined;
  const file = await background.open(path, 'read');
  try {
    const bytes = new Uint8Array(file.initialBytes);
    await file.read(bytes, 0);
    return parsePointer(bytes, path);
  } finally {
    await file.close();
  }
}

function parsePointer(bytes: Uint8Array, path: string): number {
  const text = latin1(bytes);
  if (!/^[1-9][0-9]{0,8}\n$/.test(text)) {
    throw new BackendError(
      'BACKEND_CORRUPT',
      `${path} is corrupt: expected the number of the current backend directory`,
    );
  }
  return Number(text);
}

/** Points `current` at an existing numbered directory. The change is durable when this resolves. */
export async function writePointer(
  files: FileSystem,
  folder: string,
  number: number,
): Promise<void> {
  const path = `${folder}/${POINTER_NEW}`;
  // A crash during an earlier call may have left its file.
  await files.background.remove(path);
  await files.background.createFile(path, utf8Bytes(`${number}\n`));
  // Sync the numbered directory's entry first: a crash must not keep the new pointer without it.
  await files.background.syncDirectory(folder);
  await files.background.rename(path, `${folder}/${POINTER}`);
  await files.background.syncDirectory(folder);
}
