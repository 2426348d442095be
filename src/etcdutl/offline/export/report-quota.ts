/** Logs the size of a migrated database, and the quota that etcd needs for it. */
import { humanBytes } from '../../../base/human-bytes.ts';
import { type BboltFile, EtcdLayout } from '../../../bbolt/index.ts';
import { SLICE_ROWS } from '../../../member/state-transfer/backend-source.ts';
import { openSnapshot } from '../../../member/state-transfer/snapshot-file.ts';
import type { MigratePorts } from './migrate-own.ts';

const MIB = 1024 * 1024;
const ETCD_QUOTA_BYTES_DEFAULT = 2048 * MIB;
/** The share of the quota that the data may fill: etcd needs free pages for its first writes. */
const USABLE_SHARE = 0.8;

/** Never throws, since the migration has succeeded by now. */
export function reportQuota(path: string, { files, logger }: MigratePorts): void {
  try {
    const database = openSnapshot(files, path);
    let defragmentedBytes: number;
    try {
      defragmentedBytes = sizeAfterDefragmentation(database.file);
    } finally {
      database.close();
    }
    const fileBytes = files.stat(path)?.sizeBytes ?? 0;
    const neededBytes = Math.max(fileBytes, defragmentedBytes) / USABLE_SHARE;
    const quotaBytes = Math.ceil(neededBytes / MIB) * MIB;
    const advice = `etcd needs --quota-backend-bytes=${quotaBytes} or more for this database`;
    const fields = {
      'file-size-bytes': fileBytes,
      'file-size': humanBytes(fileBytes),
      'size-after-etcd-defragments': humanBytes(defragmentedBytes),
    };
    if (quotaBytes <= ETCD_QUOTA_BYTES_DEFAULT) logger.info(advice, fields);
    else logger.warn(`${advice}, which is above its default`, fields);
  } catch (error) {
    logger.warn('failed to measure the database file', { path, error });
  }
}

/** Can exceed the file's size: etcd pads large values more than `BboltWriter` does. */
function sizeAfterDefragmentation(file: BboltFile): number {
  let bytes = 0;
  for (const name of file.bucketNames()) {
    const layout = new EtcdLayout();
    const cursor = file.bucket(name)?.rows();
    for (;;) {
      const rows = cursor?.next(SLICE_ROWS) ?? [];
      if (rows.length === 0) break;
      for (const { key, value } of rows) layout.add(key.length, value.length);
    }
    bytes += layout.bytes;
  }
  return bytes;
}
