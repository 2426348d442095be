/**
 * The format of a checkpoint of the key index. Its file has a record for each revision, by ascending
 * key and then from new to old:
 *
 *     key, main revision, tag, create revision, version, row bytes, lease    a key's newest revision
 *     empty key, main revision, tag                                          an older one
 *
 * Its header is a row of the backend, which is committed after everything that the file reflects. So
 * a file is used only with the history that it was made from. All numbers are varints.
 */
import type { LeaseId, Revision } from '../../base/ids.ts';
import { utf8Bytes } from '../../base/utf8.ts';
import { Reader, Writer } from '../../pb/index.ts';
import type { RevisionTag } from '../index/revision-tag.ts';

/** The key of the header in bucket `own`. Another format needs another key. */
export const HEADER_KEY: Uint8Array = utf8Bytes('index-checkpoint-1');

export interface CheckpointHeader {
  /** The file has the index as of this revision. */
  readonly revision: Revision;
  /** The compact revision at that time. */
  readonly compactRevision: Revision;
  readonly keys: number;
  readonly records: number;
  readonly fileChecksum: number;
}

export interface CheckpointRecord {
  /** Empty for an older revision of the previous key, whose other fields after `tag` are unused. */
  readonly key: Uint8Array;
  readonly main: Revision;
  readonly tag: RevisionTag;
  readonly createMain: Revision;
  readonly version: number;
  readonly rowBytes: number;
  readonly lease: LeaseId;
}

export function encodeHeader(header: CheckpointHeader): Uint8Array {
  const { revision, compactRevision, keys, records, fileChecksum } = header;
  const writer = new Writer();
  for (const number of [revision, compactRevision, keys, records, fileChecksum].reverse()) {
    writer.int64Counter(number);
  }
  return writer.finish();
}

export function decodeHeader(bytes: Uint8Array): CheckpointHeader {
  const reader = new Reader(bytes);
  return {
    revision: reader.int64Counter(),
    compactRevision: reader.int64Counter(),
    keys: reader.int64Counter(),
    records: reader.int64Counter(),
    fileChecksum: reader.int64Counter(),
  };
}

/** Returns a view of `writer`, which fills its buffer from the end. */
export function encodeRecords(records: readonly CheckpointRecord[], writer: Writer): Uint8Array {
  writer.reset();
  for (let at = records.length - 1; at >= 0; at--) {
    const record = records[at] as CheckpointRecord;
    if (record.key.length > 0) {
      writer.int64(record.lease);
      writer.uint32(record.rowBytes);
      writer.uint64Counter(record.version);
      writer.uint64Counter(record.createMain);
    }
    writer.uint32(record.tag);
    writer.uint64Counter(record.main);
    writer.bytes(record.key);
  }
  return writer.view();
}

/** The key is a view of the reader's input. */
export function readRecord(reader: Reader): CheckpointRecord {
  const key = reader.bytes();
  const isNewest = key.length > 0;
  return {
    key,
    main: reader.uint64Counter(),
    tag: reader.uint32(),
    createMain: isNewest ? reader.uint64Counter() : 0,
    version: isNewest ? reader.uint64Counter() : 0,
    rowBytes: isNewest ? reader.uint32() : 0,
    lease: isNewest ? reader.int64() : 0n,
  };
}
