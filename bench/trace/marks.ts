/** Moments on the way of a put, by the monotonic clock that all processes of a machine share. */

/** A hand-over, and its time in microseconds. */
export type Mark = readonly [what: string, us: number];

export function nowUs(): number {
  return Number(process.hrtime.bigint()) / 1000;
}

/**
 * For each put, which lasts from one of `begins` to the next: the time from its begin to the first
 * mark of each kind, by kind.
 */
export function delaysOf(begins: readonly number[], marks: readonly Mark[]): Map<string, number[]> {
  const delays = new Map<string, number[]>();
  const seen = new Set<string>();
  let put = -1;
  for (const [what, us] of marks.toSorted((a, b) => a[1] - b[1])) {
    for (; us >= (begins[put + 1] ?? Infinity); put++) seen.clear();
    const begin = begins[put];
    if (begin === undefined || seen.has(what)) continue;
    seen.add(what);
    const all = delays.get(what) ?? [];
    all.push(us - begin);
    delays.set(what, all);
  }
  return delays;
}
