/** Formats numbers, sizes and times for the user's locale. */
let locale = 'en';
const formats = new Map<string, Intl.NumberFormat>();
let clock: Intl.DateTimeFormat | undefined;

export function useLocale(name: string): void {
  locale = name;
}

function written(value: number, name: string, options?: Intl.NumberFormatOptions): string {
  const format = formats.get(name) ?? new Intl.NumberFormat(locale, options);
  formats.set(name, format);
  return format.format(value);
}

export const count = (value: number): string => written(value, 'count');
export const percent = (share: number): string => written(share, 'percent', { style: 'percent' });
export const brief = (value: number): string =>
  value < 1
    ? written(value, 'fraction', { maximumFractionDigits: 2 })
    : written(value, 'brief', { notation: 'compact', maximumSignificantDigits: 3 });

export function millis(ms: number): string {
  const [value, unit] = ms < 1000 ? [ms, 'millisecond'] : [ms / 1000, 'second'];
  return written(value, `short ${unit}`, { style: 'unit', unit, maximumSignificantDigits: 3 });
}

export function size(bytes: number): string {
  const step = Math.min(4, Math.floor(Math.log10(Math.max(1, bytes)) / 3));
  return `${written(bytes / 1000 ** step, 'size', { maximumFractionDigits: 1 })} ${['B', 'kB', 'MB', 'GB', 'TB'][step]}`;
}

const UNITS = [
  ['day', 86_400_000],
  ['hour', 3_600_000],
  ['minute', 60_000],
] as const;

function inUnits(ms: number) {
  const [unit, length] = UNITS.find(([, one]) => ms >= one) ?? (['second', 1000] as const);
  return [Math.max(0, Math.floor(ms / length)), unit] as const;
}

export function duration(ms: number): string {
  const [value, unit] = inUnits(ms);
  return written(value, unit, { style: 'unit', unit, unitDisplay: 'long' });
}

export function ago(ms: number): string {
  const [value, unit] = inUnits(ms);
  return new Intl.RelativeTimeFormat(locale, { numeric: value === 0 ? 'auto' : 'always' }).format(
    -value,
    unit,
  );
}

export function countdown(ms: number): string {
  const seconds = Math.max(0, Math.round(ms / 1000));
  return `${Math.floor(seconds / 3600)}${new Date(1000 * (seconds % 3600)).toISOString().slice(13, 19)}`;
}

export function dateTime(ms: number): string {
  return new Date(ms).toLocaleString(locale, {
    dateStyle: 'medium',
    timeStyle: 'medium',
    hourCycle: 'h23',
  });
}

export function clockTime(ms: number): string {
  clock ??= new Intl.DateTimeFormat(locale, { timeStyle: 'medium', hourCycle: 'h23' });
  return clock.format(ms);
}
