/** Parses the options of the suites. */
import { parseArgs } from 'node:util';
import { BenchError } from '../bench-error.ts';

type SuiteOptions = Record<
  string,
  { type: 'string'; default: string } | { type: 'boolean'; default: boolean }
>;

/** Throws BENCH_OPTIONS, with a list of `options` and their defaults, for any other argument. */
export function parseSuiteOptions<Options extends SuiteOptions>(
  args: readonly string[],
  options: Options,
) {
  try {
    return parseArgs({ args: [...args], options }).values;
  } catch (error) {
    const known = Object.entries(options).map(([name, option]) => `--${name} (${option.default})`);
    const text = `${(error as Error).message}. Options, with their defaults: ${known.join(', ') || 'none'}`;
    throw new BenchError('BENCH_OPTIONS', text, error);
  }
}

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
