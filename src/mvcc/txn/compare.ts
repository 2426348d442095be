/** Evaluates one compare of a txn for one key. */
import { compareBytes, EMPTY_BYTES } from '../../base/bytes.ts';
import type { LeaseId } from '../../base/ids.ts';
import { type Compare, CompareResult, CompareTarget, KeyValue } from '../../pb/index.ts';
import type { KeyIndex, Slot } from '../key-index.ts';

/** For the newest revision of a live key, unless the compare {@link readsRow}. */
export function holdsInIndex(compare: Compare, index: KeyIndex, slot: Slot): boolean {
  const { target, result, version = 0, createRevision = 0, modRevision = 0 } = compare;
  if (target === CompareTarget.VERSION) return isResult(result, index.version(slot) - version);
  if (target === CompareTarget.CREATE)
    return isResult(result, index.createMain(slot) - createRevision);
  return isResult(result, target === CompareTarget.MOD ? index.modMain(slot) - modRevision : 0);
}

type ComparedRow = Omit<KeyValue, 'key'>;

const MISSING_ROW: ComparedRow = KeyValue.create();

/** Whether the compare holds for a row. A missing row has no value, and its other fields are zero. */
export function holdsForRow(compare: Compare, row: ComparedRow | undefined): boolean {
  if (row === undefined && compare.target === CompareTarget.VALUE) return false;
  return isResult(compare.result, differenceOf(row ?? MISSING_ROW, compare));
}

/** The sign of the stored value minus the operand. An unknown target compares as equal. */
function differenceOf(row: ComparedRow, compare: Compare): number {
  switch (compare.target) {
    case CompareTarget.VERSION:
      return row.version - (compare.version ?? 0);
    case CompareTarget.CREATE:
      return row.createRevision - (compare.createRevision ?? 0);
    case CompareTarget.MOD:
      return row.modRevision - (compare.modRevision ?? 0);
    case CompareTarget.VALUE:
      return compareBytes(row.value, compare.value ?? EMPTY_BYTES);
    case CompareTarget.LEASE:
      return compareLeases(row.lease, compare.lease ?? 0n);
    default:
      return 0;
  }
}

/** Whether the compare needs a key's row; the index has all other targets. */
export function readsRow({ target }: Compare): boolean {
  return target === CompareTarget.VALUE || target === CompareTarget.LEASE;
}

/** Whether `difference` satisfies the compare's operator. An unknown operator always holds. */
function isResult(result: CompareResult, difference: number): boolean {
  switch (result) {
    case CompareResult.EQUAL:
      return difference === 0;
    case CompareResult.GREATER:
      return difference > 0;
    case CompareResult.LESS:
      return difference < 0;
    case CompareResult.NOT_EQUAL:
      return difference !== 0;
    default:
      return true;
  }
}

function compareLeases(a: LeaseId, b: LeaseId): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
