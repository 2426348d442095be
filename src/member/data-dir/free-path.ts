import type { FileSystem } from '../../base/ports/file-system.ts';

/** The first of `<stem><extension>`, `<stem>.2<extension>`, … that does not exist. */
export function freePath(files: Pick<FileSystem, 'stat'>, stem: string, extension = ''): string {
  return freeName((path) => files.stat(path) !== undefined, stem, extension);
}

/** {@link freePath} for a caller that knows which names are taken. */
export function freeName(
  isTaken: (name: string) => boolean,
  stem: string,
  extension: string,
): string {
  for (let number = 1; ; number++) {
    const name = `${stem}${number === 1 ? '' : `.${number}`}${extension}`;
    if (!isTaken(name)) return name;
  }
}
