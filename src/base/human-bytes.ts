const UNITS = ['B', 'kB', 'MB', 'GB', 'TB', 'PB', 'EB'];

/** Formats a size as etcd's logs do: `999 B`, `2.1 GB`, `25 MB`; SI units, two digits or more. */
export function humanBytes(bytes: number): string {
  let value = bytes;
  let unit = 0;
  while (value >= 1000 && unit < UNITS.length - 1) {
    value /= 1000;
    unit++;
  }
  const tenths = Math.floor(value * 10 + 0.5);
  const digits = unit === 0 || tenths >= 100 ? roundTenths(tenths) : (tenths / 10).toFixed(1);
  return `${digits} ${UNITS[unit]}`;
}

/** Rounds `tenths / 10` to an integer, half to even, as Go's formatting does. */
function roundTenths(tenths: number): number {
  const up = Math.floor(tenths / 10 + 0.5);
  return tenths % 10 === 5 && up % 2 === 1 ? up - 1 : up;
}
