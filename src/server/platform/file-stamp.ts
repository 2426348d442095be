import { stat } from 'node:fs/promises';

/** A fingerprint that changes when one of the files is modified or replaced. Never rejects. */
export async function stampOf(paths: readonly string[]): Promise<string> {
  const stamps: string[] = [];
  // One at a time, so that a hung disk occupies only one thread of the pool.
  for (const path of paths) stamps.push(await stampOfFile(path));
  return stamps.join();
}

async function stampOfFile(path: string): Promise<string> {
  try {
    const { dev, ino, size, mtimeNs, ctimeNs } = await stat(path, { bigint: true });
    return `${dev}:${ino}:${size}:${mtimeNs}:${ctimeNs}`;
  } catch {
    // The cause is reported when the file is read.
    return 'unreadable';
  }
}
