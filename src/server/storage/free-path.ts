import type { FileSystem } from '../../base/ports/file-system.ts';

/** The first of `<stem><extension>`, `<stem>.2<extension>`, … that does not exist. */
export function freePath(files: Pick<FileSystem, 'stat'>, stem: string, extension = ''): string {
  for (let number = 1; ; number++) {
    const path = `${stem}${number === 1 ? '' : `.${number}`}${extension}`;
    if (files.stat(path) === undefined) return path;
  }
}
