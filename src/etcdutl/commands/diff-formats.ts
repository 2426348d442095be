/** What `diff` prints: text, or one JSON object per line. */
import { printableBytes, printableText } from '../../base/printable-bytes.ts';
import type { KeyValue } from '../../pb/index.ts';
import { leaseText } from '../../server/request-log/audit-log.ts';
import type { KeyDifference, Side, Totals } from '../diff/compare-sides.ts';

interface Summary extends Totals {
  /** The members' current revision, if they were read at the file's older one. */
  readonly newer_revision: number | undefined;
}

export interface DiffFormat {
  difference(difference: KeyDifference, showsValues: boolean): string;
  summary(totals: Summary, sides: readonly Side[], outvoted: ReadonlyMap<string, number>): string;
}

function rowText(row: KeyValue | undefined, showsValues: boolean): string {
  if (row === undefined) return 'missing';
  const { modRevision, createRevision, version, lease, value } = row;
  return [
    `modified at ${modRevision}, created at ${createRevision}, version ${version}`,
    ...(lease === 0n ? [] : [`lease ${leaseText(lease)}`]),
    `${value.length} bytes${showsValues ? `: ${printableBytes(value)}` : ''}`,
  ].join(', ');
}

export function differenceText(
  { key, what, variants }: KeyDifference,
  showsValues: boolean,
): string {
  const lines = variants.map(({ sides, row, isMajority }) => {
    const who = sides.map(printableText).join(', ');
    return `  ${who}${isMajority ? ' (majority)' : ''}: ${rowText(row, showsValues)}\n`;
  });
  return `${printableBytes(key)}: different ${what.join(', ')}\n${lines.join('')}`;
}

const text: DiffFormat = {
  difference: differenceText,
  summary: ({ keys, differing, undecided, newer_revision: newer }, sides, outvoted) => {
    const lines = sides.map(({ name, revision }) => {
      const count = outvoted.get(name);
      const verdict = count === undefined ? '' : `, keys that differ from the majority: ${count}`;
      return `${printableText(name)}: revision ${revision}${verdict}\n`;
    });
    const unknown =
      undecided === 0
        ? ''
        : `Not compared with the file: ${undecided}. They may have changed since its revision, which is compacted.\n`;
    const later =
      newer === undefined
        ? ''
        : `The cluster has changed since the file was saved, and is at revision ${newer}. To see those changes, add --current.\n`;
    return `${differing === 0 ? '' : '\n'}${lines.join('')}Keys compared: ${keys}, different: ${differing}\n${unknown}${later}`;
  },
};

const json: DiffFormat = {
  difference: ({ key, what, variants }, showsValues) => {
    const rows = variants.map(({ sides, row, isMajority: majority }) => ({
      sides,
      majority,
      kv: row && {
        create_revision: row.createRevision,
        mod_revision: row.modRevision,
        version: row.version,
        lease: leaseText(row.lease),
        value_size: row.value.length,
        value: showsValues ? row.value.toBase64() : undefined,
      },
    }));
    return `${JSON.stringify({ key: key.toBase64(), differs: what, variants: rows })}\n`;
  },
  summary: (totals, sides, outvoted) => {
    const rows = sides.map(({ name, revision }) => ({
      name,
      revision,
      outvoted: outvoted.get(name) ?? 0,
    }));
    return `${JSON.stringify({ ...totals, sides: rows })}\n`;
  },
};

export const DIFF_FORMATS: ReadonlyMap<string, DiffFormat> = new Map([
  ['simple', text],
  ['json', json],
]);
