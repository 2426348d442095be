import { statSync } from 'node:fs';

/** Text that differs when the file has changed, or another one stands behind its path. */
export function stampOf(path: string): string {
  try {
    const { dev, ino, size, mtimeNs, ctimeNs } = statSync(path, { bigint: true });
    return `${dev}:${ino}:${size}:${mtimeNs}:${ctimeNs}`;
  } catch {
    // The reason is told when the file is read.
    return 'unreadable';
  }
}
