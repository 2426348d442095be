/** What `clients` prints. Every text comes from a client, so none reaches the terminal unescaped. */
import { goDurationText } from '../../base/go-duration.ts';
import { humanBytes } from '../../base/human-bytes.ts';
import { printableBytes, printableText } from '../../base/printable-bytes.ts';
import type {
  ClientRow,
  ClientWatcher,
  ListClientsResponse,
  UnaskedMember,
} from '../../pb/index.ts';
import { leaseText } from '../../server/request-log/audit-log.ts';

const perSecond = (perMinute: number): string =>
  (perMinute / 60).toFixed(perMinute % 60 === 0 || perMinute > 6000 ? 0 : 1);
const age = (ms: number): string => goDurationText(1000 * Math.floor(ms / 1000));

function connectionsText({
  id,
  openConnections: open,
  closedConnections: closed,
}: ClientRow): string {
  const parts = [open > 0 && `${open} open`, closed > 0 && `${closed} closed`];
  return id || parts.filter(Boolean).join(', ') || 'closed';
}

const COLUMNS: Readonly<Record<string, (row: ClientRow) => string>> = {
  CONNECTION: connectionsText,
  MEMBER: (row) => row.member,
  ADDRESS: (row) => row.address,
  USER: (row) => row.user,
  CERTIFICATE: (row) => row.certificate,
  PROTOCOL: (row) => row.protocol,
  AGE: (row) => age(row.ageMs),
  'CALLS/S': (row) => perSecond(row.callsPerMinute),
  'ERRORS/S': (row) => perSecond(row.errorsPerMinute),
  'BYTES/S': (row) => humanBytes(Math.round(row.bytesPerMinute / 60)),
  METHOD: (row) => row.method,
  WATCHERS: (row) => String(row.watchers),
  LAG: (row) => String(row.lag),
  LEASES: (row) => String(row.leases),
  AGENT: (row) => row.agent,
};

function rangeText({ key, rangeEnd }: ClientWatcher): string {
  if (rangeEnd.length === 0) return printableBytes(key);
  const isOpen = rangeEnd.length === 1 && rangeEnd[0] === 0;
  return `${printableBytes(key)} to ${isOpen ? 'the end' : printableBytes(rangeEnd)}`;
}

function detailLines({
  watchers,
  firstWatchers,
  leases,
  firstLeases,
  renewedMs,
}: ClientRow): string[] {
  const more = (total: number, shown: number): string =>
    total > shown ? `, and ${total - shown} more` : '';
  const lines = firstWatchers.map((watcher, at) => {
    const rest = at === firstWatchers.length - 1 ? more(watchers, firstWatchers.length) : '';
    return `  watches ${rangeText(watcher)}${watcher.lag > 0 ? `, ${watcher.lag} revisions behind` : ''}${rest}`;
  });
  if (leases === 0) return lines;
  const ids = `${firstLeases.map(leaseText).join(', ')}${more(leases, firstLeases.length)}`;
  return [...lines, `  renews ${ids}; last ${age(renewedMs)} ago`];
}

/** The lines of a table with aligned columns. An empty cell shows as `-`. */
export function alignedLines(rows: readonly (readonly string[])[]): string[] {
  const cells = rows.map((row) => row.map((cell) => printableText(cell) || '-'));
  const widths = (cells[0] ?? []).map((_, at) =>
    cells.reduce((most, row) => Math.max(most, row[at]?.length ?? 0), 0),
  );
  return cells.map((row) =>
    row
      .map((cell, at) => cell.padEnd(widths[at] ?? 0))
      .join('  ')
      .trimEnd(),
  );
}

export function notAskedLines(members: readonly UnaskedMember[]): string[] {
  return members.map(({ name, reason }) => printableText(`Not asked: ${name}: ${reason}`));
}

export function clientsText({ rows, more, notAsked }: ListClientsResponse): string {
  const cells = rows.map((row) => Object.values(COLUMNS).map((cell) => cell(row)));
  const [head, ...lines] = alignedLines([Object.keys(COLUMNS), ...cells]);
  const body = rows.flatMap((row, at) => [lines[at], ...detailLines(row)]);
  const rest = more ? ['There are more; raise --limit.'] : [];
  return `${[head, ...body, ...rest, ...notAskedLines(notAsked)].join('\n')}\n`;
}

export function clientsJson({ rows, more, notAsked }: ListClientsResponse): string {
  const clients = rows.map((row) => ({
    id: row.id,
    member: row.member,
    address: row.address,
    user: row.user,
    certificate: row.certificate,
    agent: row.agent,
    protocol: row.protocol,
    method: row.method,
    age_seconds: row.ageMs / 1000,
    open_connections: row.openConnections,
    closed_connections: row.closedConnections,
    calls_per_second: row.callsPerMinute / 60,
    errors_per_second: row.errorsPerMinute / 60,
    bytes_per_second: row.bytesPerMinute / 60,
    watcher_count: row.watchers,
    watchers: row.firstWatchers.map(({ key, rangeEnd, lag }) => ({
      key: key.toBase64(),
      range_end: rangeEnd.toBase64(),
      lag,
    })),
    lease_count: row.leases,
    leases: row.firstLeases.map(leaseText),
  }));
  return jsonLine({ clients, more, not_asked: notAsked });
}

/** `JSON.stringify` leaves the C1 controls and the marks of text direction as they are. */
export function jsonLine(value: object): string {
  const escaped = (unit: string): string =>
    `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`;
  return `${JSON.stringify(value).replace(/[^ -~]/g, escaped)}\n`;
}
