/** What cannot be asked for, alone or together. */
import { BenchError } from '../bench-error.ts';
import { KEY_BYTES_MIN, VALUE_BYTES_MIN } from '../workloads/key-space.ts';
import type { BenchOptions } from './bench-options.ts';
import { checkRealSize } from './real-size.ts';

/** Throws BENCH_OPTIONS for numbers that cannot be, alone or together. */
export function checkOptions(options: BenchOptions): void {
  for (const [name, least] of LEAST) atLeast(options, name, least);
  for (const [name, least] of LEAST_IF_GIVEN) {
    if (options[name] !== undefined) atLeast(options, name, least);
  }
  checkRealSize(options, options.workloads);
  // A request under way is never made a second time.
  atLeast(options, 'keys', Math.max(options.clients, options.watchers));
  for (const name of options.workloads) {
    // Each key is read meanwhile.
    if (name === 'compaction') atLeast(options, 'revisions', options.keys);
    if (name === 'range-many') atLeast(options, 'keys', options.rangeKeys);
  }
}

/** Throws BENCH_OPTIONS for what does not go together. */
export function checkServers(options: BenchOptions): void {
  const { endpoint, hasAuth, members, pid, pin, servers, tls } = options;
  const { first, to } = options;
  const isOneProcess = endpoint !== undefined || pin || servers.includes('trivial');
  const conflicts: readonly [boolean, string][] = [
    [pid !== undefined && endpoint === undefined, '--pid goes with --endpoint'],
    [
      members > 1 && isOneProcess,
      '--members does not go with --endpoint, --pin and the trivial server',
    ],
    [
      hasAuth && (endpoint !== undefined || servers.includes('trivial')),
      '--auth does not go with --endpoint and the trivial server',
    ],
    [members === 1 && to.some((one) => one !== 'all'), '--to goes with --members'],
    [
      endpoint !== undefined && first !== undefined && first > 0,
      '--first is of servers that are started, not of --endpoint',
    ],
    [endpoint !== undefined && options.syncDelayMs > 0, '--sync-delay does not go with --endpoint'],
    [options.proxy && tls, '--proxy does not support --tls'],
    [endpoint !== undefined && tls, '--endpoint is spoken to in plain text, without --tls'],
  ];
  const conflict = conflicts.find(([isSo]) => isSo);
  if (conflict !== undefined) throw new BenchError('BENCH_OPTIONS', conflict[1]);
}

const LEAST: readonly (readonly [NumberOption, number])[] = [
  ['total', 1],
  ['warmUp', 0],
  ['rounds', 1],
  ['pace', 1],
  ['faultMs', 1],
  ['parallel', 1],
  ['phaseMs', 1],
  ['members', 1],
  ['settleMs', 0],
  ['connections', 1],
  ['clients', 1],
  ['rangeKeys', 1],
  ['watchers', 1],
  ['idleMs', 0],
  ['nodes', 1],
  ['syncDelayMs', 0],
  ['keyBytes', KEY_BYTES_MIN],
  ['valueBytes', VALUE_BYTES_MIN],
];

const LEAST_IF_GIVEN: typeof LEAST = [
  ['first', 0],
  ['objectBytes', VALUE_BYTES_MIN],
  ['compactionIntervalMs', 1],
  ['durationMs', 1],
];

type NumberOption = {
  [Name in keyof BenchOptions]-?: BenchOptions[Name] extends number | undefined ? Name : never;
}[keyof BenchOptions];

function atLeast(options: BenchOptions, name: NumberOption, least: number): void {
  const value = options[name] ?? Number.NaN;
  if (Number.isSafeInteger(value) && value >= least) return;
  throw new BenchError('BENCH_OPTIONS', `${name} must be an integer of at least ${least}`);
}
