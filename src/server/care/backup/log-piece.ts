/** A piece of the log in a backup: a line that names the format, then time, revision and length of each entry, and the entry. */
import {
  concatBytes,
  equalBytes,
  fromLatin1,
  readU32Be,
  readU64Be,
  writeU32Be,
  writeU64Be,
} from '../../../base/bytes.ts';
import { Entry } from '../../../pb/index.ts';
import { CareError } from '../chore.ts';
import type { Moment } from './catalog.ts';
import { type BackupStore, readSealed, SEAL_BYTES } from './store.ts';

/** Its revision is 0 where that is not known: for an entry that was applied before the member's start. */
export interface AppliedEntry extends Moment {
  readonly entry: Entry;
}

const FORMAT = fromLatin1('etcd-ts log 1\n');
const HEAD_BYTES = 20;

export function encodePiece(entries: readonly AppliedEntry[]): Uint8Array {
  const parts = [FORMAT];
  for (const { atMs, revision, entry } of entries) {
    const [head, bytes] = [new Uint8Array(HEAD_BYTES), Entry.encode(entry)];
    writeU64Be(head, 0, Math.floor(atMs));
    writeU64Be(head, 8, revision);
    writeU32Be(head, 16, bytes.length);
    parts.push(head, bytes);
  }
  return concatBytes(parts);
}

/** Rejects with BACKUP_DAMAGED and BACKUP_STORE. */
export async function readPiece(store: BackupStore, name: string): Promise<AppliedEntry[]> {
  const chunks: Uint8Array[] = [];
  await readSealed(store, name, (chunk) => chunks.push(chunk));
  const bytes = concatBytes(chunks).subarray(0, -SEAL_BYTES);
  if (!equalBytes(bytes.subarray(0, FORMAT.length), FORMAT)) {
    throw new CareError('BACKUP_DAMAGED', `${name} has a format that this version does not know`);
  }
  const entries: AppliedEntry[] = [];
  for (let at = FORMAT.length; at + HEAD_BYTES <= bytes.length; ) {
    const end = at + HEAD_BYTES + readU32Be(bytes, at + 16);
    const entry = Entry.decode(bytes.subarray(at + HEAD_BYTES, end));
    entries.push({
      entry,
      index: entry.index,
      atMs: readU64Be(bytes, at),
      revision: readU64Be(bytes, at + 8),
    });
    at = end;
  }
  return entries;
}
