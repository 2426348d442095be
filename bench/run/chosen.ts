import { BenchError } from '../bench-error.ts';

/** Splits a list of names at its commas. Throws BENCH_OPTIONS for an unknown one. */
export function chosen<Name extends string>(list: string, known: readonly Name[]): Name[] {
  return list.split(',').map((name) => {
    const found = known.find((one) => one === name);
    if (found !== undefined) return found;
    throw new BenchError('BENCH_OPTIONS', `${name} is none of ${known.join(', ')}`);
  });
}

/** Parses a positive integer. Throws BENCH_OPTIONS. */
export function positive(text: string): number {
  if (/^[1-9]\d*$/.test(text)) return Number(text);
  throw new BenchError('BENCH_OPTIONS', `${text} is not a positive integer`);
}
