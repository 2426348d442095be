/** Kept apart from the logger, so that connection threads can format times without loading pino. */

/** Local time as in etcd's log, `2026-12-19T02:08:56.123000+0100`, to the millisecond. */
export function zapTime(
  ms: number,
  offsetMinutes: number = -new Date(ms).getTimezoneOffset(),
): string {
  const local = new Date(ms + offsetMinutes * 60_000).toISOString().slice(0, -1);
  return `${local}000${zone(offsetMinutes)}`;
}

function zone(offsetMinutes: number): string {
  if (offsetMinutes === 0) return 'Z';
  const size = Math.abs(offsetMinutes);
  const digits = (value: number): string => String(value).padStart(2, '0');
  return `${offsetMinutes < 0 ? '-' : '+'}${digits(Math.floor(size / 60))}${digits(size % 60)}`;
}
