import { statSync } from 'node:fs';

/** The user ID that owns `directory`, if this process runs as root and the owner is not root. */
export function otherOwner(directory: string): number | undefined {
  if (process.geteuid?.() !== 0) return undefined;
  try {
    return statSync(directory).uid || undefined;
  } catch {
    // The caller reports a missing or unusable directory when it opens it.
    return undefined;
  }
}
