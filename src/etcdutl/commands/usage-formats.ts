/** A usage report as tables, and as JSON. Both escape names, so that no key can control a terminal. */

import { humanBytes } from '../../base/human-bytes.ts';
import { printableBytes } from '../../base/printable-bytes.ts';
import { utf8Bytes } from '../../base/utf8.ts';
import { usedBytes } from '../../mvcc/index.ts';
import { type UsageReport, UsageRow } from '../../pb/index.ts';

export function usageJson(report: UsageReport): string {
  const { rows, mostHistory, ...sizes } = report;
  const { liveBytes, historyBytes } = rootOf(report);
  const entryOf = (row: UsageRow) => {
    const { name, isKey, isRest, recentWrites: _, ...figures } = row;
    const kind = isKey ? 'key' : 'prefix';
    const writesPerSecond = rateOf(row, report) ?? null;
    return {
      name: printableBytes(name),
      kind: isRest ? 'others' : kind,
      ...figures,
      writesPerSecond,
    };
  };
  const json = {
    ...sizes,
    liveBytes,
    historyBytes,
    estimates: ['freeBytes', 'compactableBytes'],
    rows: rows.map(entryOf),
    mostHistory: mostHistory.map(entryOf),
  };
  return `${JSON.stringify(json)}\n`;
}

export function usageText(report: UsageReport): string {
  const { rows, mostHistory } = report;
  const sections = [
    summaryLines(report),
    rowLines(rows, 'PREFIX OR KEY', report),
    mostHistory.length > 0 ? rowLines(mostHistory, 'KEYS WITH THE MOST HISTORY', report) : [],
    noteLines(report),
  ];
  return sections
    .filter(({ length }) => length > 0)
    .map((lines) => `${lines.join('\n')}\n`)
    .join('\n');
}

function summaryLines(report: UsageReport): string[] {
  const { member, revision, dbBytes, outsideBytes, freeBytes, overheadBytes } = report;
  const { name, liveBytes, historyBytes } = rootOf(report);
  const part = (bytes: number, what: string): string[] => [
    humanBytes(bytes),
    percent(bytes, dbBytes),
    what,
  ];
  const owner = member === '' ? '' : ` of member ${printableBytes(utf8Bytes(member))}`;
  const { quotaBytes } = report;
  const quota =
    quotaBytes > 0
      ? `: ${percent(dbBytes, quotaBytes)} of its quota of ${humanBytes(quotaBytes)}`
      : '';
  return alignColumns([
    part(dbBytes, `database${owner} at revision ${revision}${quota}`),
    part(liveBytes, '  live data'),
    part(
      historyBytes,
      `  history: a compaction would free about ${humanBytes(report.compactableBytes)}`,
    ),
    ...(name.length > 0 ? [part(outsideBytes, `  keys outside ${printableBytes(name)}`)] : []),
    part(freeBytes, '  free: a defragmentation would return about this much'),
    part(overheadBytes, '  overhead: the storage format, leases, users and members'),
  ]);
}

function rowLines(rows: readonly UsageRow[], title: string, report: UsageReport): string[] {
  return alignColumns([
    ['SHARE', 'KEYS', 'LIVE', 'OLD REVISIONS', 'HISTORY', 'WRITES/S', title],
    ...rows.map((row) => [
      percent(usedBytes(row), usedBytes(rootOf(report))),
      String(row.keys),
      humanBytes(row.liveBytes),
      String(row.historyRevisions),
      humanBytes(row.historyBytes),
      rateOf(row, report)?.toFixed(2) ?? '-',
      '  '.repeat(row.depth) + nameOf(row),
    ]),
  ]);
}

function noteLines({ recentMs, isBeforeAlarm, isCompacting, rows }: UsageReport): string[] {
  const period = `${Math.ceil(recentMs / 1000)} s`;
  return [
    rows.every((row) => usedBytes(row) === 0) && 'No keys match.',
    recentMs > 0 &&
      `Write rates cover the last ${period}${isBeforeAlarm ? ' before the NOSPACE alarm' : ''}.`,
    isCompacting &&
      'A compaction ran during the report. The rows that it removes may count as overhead.',
    'To descend into a prefix, pass it to --prefix, without the *.',
  ].filter((line) => line !== false);
}

function nameOf({ name, isKey, isRest }: UsageRow): string {
  return isRest ? '(others)' : printableBytes(name) + (isKey ? '' : '*');
}

function rootOf({ rows }: UsageReport): UsageRow {
  return rows[0] ?? UsageRow.create();
}

function rateOf({ recentWrites }: UsageRow, { recentMs }: UsageReport): number | undefined {
  return recentMs > 0 ? (1000 * recentWrites) / recentMs : undefined;
}

function percent(part: number, whole: number): string {
  return `${Math.round((100 * part) / Math.max(1, whole))}%`;
}

/** Right-aligns all columns but the last, whose names may have any width. */
function alignColumns(rows: readonly (readonly string[])[]): string[] {
  const widths = rows[0]
    ?.slice(0, -1)
    .map((_, at) => Math.max(...rows.map((row) => row[at]?.length ?? 0)));
  return rows.map((row) => row.map((cell, at) => cell.padStart(widths?.[at] ?? 0)).join('  '));
}
