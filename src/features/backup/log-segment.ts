/**
 * The file format of a log segment, which holds consecutive applied raft entries:
 *
 *   "etcd-ts log 2\n"
 *   header    SegmentHeader as one line of JSON; absent in format 1
 *   body      the records; one age file if the header says isEncrypted
 *   checksum  SHA-256 of all preceding bytes
 *
 * A record, with big-endian integers:
 *
 *   u64  wall-clock time at which the entry was applied, in Unix milliseconds
 *   u64  revision after the entry; 0 if unknown
 *   u32  length of the entry
 *   the entry, a raftpb.Entry
 *
 * The checksum is also the segment's hash, which the next segment names as `previous`. The header
 * is never encrypted: members have no private key, but must follow the hash chain.
 */
import { createHash } from 'node:crypto';
import {
  concatBytes,
  equalBytes,
  fromLatin1,
  latin1,
  readU32Be,
  readU64Be,
  writeU32Be,
  writeU64Be,
} from '../../base/bytes.ts';
import { decodeEntry, isLogin } from '../../member/apply/entry-data.ts';
import { appendChecksum } from '../../member/state-transfer/append-checksum.ts';
import { Entry, EntryType } from '../../pb/index.ts';
import { BackupError } from './backup-error.ts';
import type { RestorePoint } from './catalog.ts';
import { decrypt, encrypt } from './encryption.ts';
import { type BackupStore, CHECKSUM_BYTES, gather, verifyChecksum } from './store.ts';

/** `revision` is 0 (unknown) if the entry was applied before the archiving member started. */
export interface ArchivedEntry extends RestorePoint {
  readonly entry: Entry;
}

export interface SegmentHeader {
  /** The name that the file was written under, to detect a renamed or misplaced file. */
  readonly name: string;
  /** Hash of the preceding segment; empty if the series started without a link to one. */
  readonly previous: string;
  /** {@link fingerprintOf} the last entry. */
  readonly last: string;
  readonly isEncrypted: boolean;
}

/** A segment whose checksum has been verified. `body` is still encrypted if the file was. */
export interface Segment {
  readonly header: SegmentHeader;
  readonly hash: string;
  readonly body: Uint8Array;
}

const FORMAT_1 = fromLatin1('etcd-ts log 1\n');
const FORMAT_2 = fromLatin1('etcd-ts log 2\n');
const RECORD_HEAD_BYTES = 20;
const NEWLINE = 10;

/**
 * Identifies an entry across histories. Index and term are not enough, since a clone reuses them
 * for different entries. In an encrypted segment a request is identified by its ID instead of a
 * digest: a digest in the plaintext header would let a reader test guesses of a secret value.
 */
export function fingerprintOf(entry: Entry, isEncrypted: boolean): string {
  const { index, term, type, data = new Uint8Array() } = entry;
  const identity =
    isEncrypted && type === EntryType.EntryNormal && data.length > 0
      ? (decodeEntry(data)?.id ?? 0n).toString(16)
      : createHash('sha256').update(data).digest('hex');
  return `${index}/${term}/${identity}`;
}

/** Returns the complete file, checksum included. `entries` must not be empty. */
export async function encodeSegment(
  { name, previous }: Pick<SegmentHeader, 'name' | 'previous'>,
  entries: readonly ArchivedEntry[],
  recipients: readonly string[],
): Promise<Uint8Array> {
  const isEncrypted = recipients.length > 0;
  const last = fingerprintOf((entries.at(-1) as ArchivedEntry).entry, isEncrypted);
  const header: SegmentHeader = { name, previous, last, isEncrypted };
  const body = await gather(encrypt([encodeRecords(entries)], recipients));
  return gather(appendChecksum([FORMAT_2, fromLatin1(`${JSON.stringify(header)}\n`), body]));
}

/** The trailing checksum of an encoded segment, in hex. Does not verify it. */
export function hashOf(file: Uint8Array): string {
  return file.subarray(-CHECKSUM_BYTES).toHex();
}

function encodeRecords(entries: readonly ArchivedEntry[]): Uint8Array {
  const parts: Uint8Array[] = [];
  for (const { atMs, revision, entry } of entries) {
    const [head, bytes] = [new Uint8Array(RECORD_HEAD_BYTES), Entry.encode(withoutToken(entry))];
    writeU64Be(head, 0, atMs);
    writeU64Be(head, 8, revision);
    writeU32Be(head, 16, bytes.length);
    parts.push(head, bytes);
  }
  return concatBytes(parts);
}

/**
 * Replaces a login entry with an empty one (BACKUP-I9). It contains a valid auth token and changes
 * no stored state. The empty entry keeps the indexes consecutive.
 */
function withoutToken(entry: Entry): Entry {
  const { index, term, type, data } = entry;
  const hasToken = type === EntryType.EntryNormal && data !== undefined && isLogin(data);
  return hasToken ? Entry.create({ index, term }) : entry;
}

/**
 * Downloads a segment and verifies its checksum and name. Needs no private key. For format 1 the
 * header is synthesized. Rejects with BACKUP_DAMAGED, BACKUP_MISSING and BACKUP_STORE.
 */
export async function readSegment(store: BackupStore, name: string): Promise<Segment> {
  const file = await gather(verifyChecksum(store.read(name), name));
  const [format, rest] = [
    file.subarray(0, FORMAT_2.length),
    file.subarray(FORMAT_2.length, -CHECKSUM_BYTES),
  ];
  const hash = hashOf(file);
  if (equalBytes(format, FORMAT_1)) {
    const entry = decodeRecords(rest).at(-1)?.entry;
    const last = entry === undefined ? '' : fingerprintOf(entry, false);
    return { header: { name, previous: '', last, isEncrypted: false }, hash, body: rest };
  }
  if (!equalBytes(format, FORMAT_2))
    throw new BackupError(
      'BACKUP_DAMAGED',
      `${name} has an unknown format: it is corrupt, or from a newer version of etcd-ts`,
    );
  const headerBytes = rest.indexOf(NEWLINE) + 1;
  const header = JSON.parse(latin1(rest.subarray(0, headerBytes))) as SegmentHeader;
  if (header.name !== name)
    throw new BackupError(
      'BACKUP_DAMAGED',
      `${name} was renamed or copied: its header names it ${header.name}`,
    );
  return { header, hash, body: rest.subarray(headerBytes) };
}

/** Decrypts the records if necessary, and decodes them. Rejects as {@link decrypt} does. */
export async function entriesOf(
  { header, body }: Segment,
  identities: readonly string[],
): Promise<ArchivedEntry[]> {
  return decodeRecords(
    header.isEncrypted ? await gather(decrypt([body], identities, header.name)) : body,
  );
}

function decodeRecords(bytes: Uint8Array): ArchivedEntry[] {
  const entries: ArchivedEntry[] = [];
  for (let at = 0; at + RECORD_HEAD_BYTES <= bytes.length;) {
    const end = at + RECORD_HEAD_BYTES + readU32Be(bytes, at + 16);
    const entry = Entry.decode(bytes.subarray(at + RECORD_HEAD_BYTES, end));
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
