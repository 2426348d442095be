/** Compares disk space and memory with what the data will need. The terms are those of docs/sizing.md. */
import { humanBytes } from '../../base/human-bytes.ts';
import type { MemoryPlan } from '../../member/config/memory-plan.ts';
import type { DatabaseSize } from './database-size.ts';
import type { Report } from './report.ts';

const MIB = 1024 * 1024;
const KEY_BYTES = 75;
const OLDER_REVISION_BYTES = 25;
const LEASE_BYTES = 260;
const INDEX_FACTOR = 2.5;
/** The index's pages are partly empty, depending on the order and the lengths of the keys. */
const ESTIMATE_MARGIN = 1.5;
const RUNTIME_BYTES = 350 * MIB;
/** Overhead per row, excluding the key: its row file header and its key file entry. */
const ROW_OVERHEAD_BYTES = 50;
/** The next WAL segment, and the backend's reserve. */
const START_DISK_BYTES = 70 * MIB;
const QUOTA_WARNING_SHARE = 0.8;

export function checkDiskSpace(size: DatabaseSize, freeBytes: number, report: Report): void {
  const rowOverhead = ROW_OVERHEAD_BYTES + size.keyBytes / Math.max(1, size.keys);
  const neededBytes = size.rowBytes + size.revisions * rowOverhead + START_DISK_BYTES;
  const text = `disk: the import needs about ${humanBytes(neededBytes)}; ${humanBytes(freeBytes)} are free`;
  if (freeBytes < neededBytes) report.error(text);
  else report.ok(text);
}

/** A quota that was not copied from etcd's settings would stop the writes of the whole cluster. */
export function checkQuota({ rowBytes }: DatabaseSize, quotaBytes: number, report: Report): void {
  if (quotaBytes < 0 || rowBytes < QUOTA_WARNING_SHARE * quotaBytes) return;
  report.warn(
    `quota: the data takes ${humanBytes(rowBytes)}, and quota-backend-bytes is ${humanBytes(quotaBytes)}; one member above its quota stops all writes`,
  );
}

export function checkMemory(
  size: DatabaseSize,
  {
    indexBytesMax,
    budgetBytes,
    source,
  }: Pick<MemoryPlan, 'indexBytesMax' | 'budgetBytes' | 'source'>,
  report: Report,
): void {
  const { count, bytes } = size.distinct;
  const indexBytes = count * KEY_BYTES + bytes + (size.revisions - count) * OLDER_REVISION_BYTES;
  const advisedBytes = INDEX_FACTOR * (indexBytes + size.leases * LEASE_BYTES) + RUNTIME_BYTES;
  const text =
    `memory: the key index needs about ${humanBytes(indexBytes)}, and the member should have ` +
    `${humanBytes(advisedBytes)}; the budget is ${humanBytes(budgetBytes)} (${source})`;
  if (indexBytes > indexBytesMax) report.error(text);
  else if (advisedBytes > budgetBytes) report.warn(text);
  else report.ok(text);
  if (indexBytes <= indexBytesMax && indexBytes * ESTIMATE_MARGIN > indexBytesMax)
    report.skip(`memory: the estimate is too close to the limit of ${humanBytes(indexBytesMax)}`);
}
