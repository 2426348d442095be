import { statSync } from 'node:fs';

/** A fingerprint that changes when the file is modified or replaced. */
export function stampOf(path: string): string {
  try {
    const { dev, ino, size, mtimeNs, ctimeNs } = statSync(path, { bigint: true });
    return `${dev}:${ino}:${size}:${mtimeNs}:${ctimeNs}`;
  } catch {
    // The cause is reported when the file is read.
    return 'unreadable';
  }
}
