/** One round on a large database. Each load gives the clusters short turns in random order. */
import { setTimeout as pause } from 'node:timers/promises';
import { shuffled } from '../small-cluster/scenarios.ts';
import { summarize } from '../statistics.ts';
import type { Loads, Repeated } from './loads.ts';
import { OTHER_READS } from './other-reads.ts';

export const SCENARIOS = [
  'updates',
  'reads',
  'other-reads',
  'lists',
  'revocations',
  'maintenance',
] as const;

const HISTORY_UPDATES = 5000;
/** Lets the backends commit what a turn's preparation has written. */
const SETTLE_MS = 1500;
/** Lets the other members finish their compactions. */
const COMPACTIONS_MS = 10_000;

interface Turn {
  readonly run: (loads: Loads) => Promise<unknown>;
  /** Runs before each turn, and is not measured. */
  readonly prepare?: (loads: Loads) => Promise<unknown>;
  /** The results are divided by this. */
  readonly calls?: number;
  readonly hasPuts?: boolean;
}

export async function measureRound(
  all: readonly Loads[],
  scenarios: readonly (typeof SCENARIOS)[number][],
): Promise<void> {
  for (const loads of all) {
    await loads.fill();
    await loads.watch(loads.data);
    // A compare can fail, and then makes no revision.
    while (loads.data.updates < HISTORY_UPDATES) await loads.repeat('update', 1000, 16);
  }
  if (scenarios.includes('updates')) {
    await measureCalls(all, 'watched update, 1 caller', ['update', 60, 1], 15);
    await measureCalls(all, 'watched update, 64 callers', ['update', 600, 64]);
  }
  for (const loads of all) loads.unwatch();
  if (scenarios.includes('reads')) {
    await measure(all, 'watch of 5,000 past updates', 5, {
      run: (loads) => loads.watchHistory(HISTORY_UPDATES),
    });
    await measureCalls(all, 'get, 64 callers', ['get', 3000, 64]);
    await measureCalls(all, 'page of 500, 16 callers', ['page', 48, 16]);
    await measureCalls(all, '128 gets, 16 callers', ['gets', 150, 16]);
    await measureCalls(all, '100 compares, 64 callers', ['compares', 300, 64]);
  }
  if (scenarios.includes('other-reads'))
    for (const [name, read] of Object.entries(OTHER_READS))
      await measureCalls(all, `${name}, 16 callers`, [read, read.calls, 16]);
  if (scenarios.includes('lists'))
    await measure(all, 'whole list', 5, { run: (loads) => loads.list(), hasPuts: true });
  if (scenarios.includes('revocations'))
    await measure(all, 'revocation', 3, {
      prepare: (loads) => loads.fillLease(),
      run: (loads) => loads.revoke(),
      hasPuts: true,
    });
  for (const { cluster } of all)
    cluster.results
      .set('RssAnon, MiB', cluster.meanMemoryBytes / 2 ** 20)
      .set('VmRSS, MiB', cluster.meanResidentBytes / 2 ** 20);
  if (!scenarios.includes('maintenance')) return;
  for (const loads of all) await loads.compact();
  await measure(all, 'compaction', 3, {
    prepare: (loads) => loads.repeat('update', 3000, 64),
    run: (loads) => loads.compact(),
    hasPuts: true,
  });
  await pause(COMPACTIONS_MS);
  await measure(all, 'HashKV', 3, { run: (loads) => loads.hash() });
  await measure(all, 'snapshot', 3, { run: (loads) => loads.snapshot() });
}

async function measureCalls(
  all: readonly Loads[],
  title: string,
  [load, calls, callers]: readonly [Repeated, number, number],
  turns = 9,
): Promise<void> {
  for (const loads of all) await loads.repeat(load, 2 * calls, callers);
  await measure(all, title, turns, { run: (loads) => loads.repeat(load, calls, callers), calls });
}

/** Records the medians of the turns: the elapsed time, the CPU time of all members, and the slowest put. */
async function measure(
  all: readonly Loads[],
  title: string,
  turns: number,
  { run, prepare, calls = 1, hasPuts = false }: Turn,
): Promise<void> {
  const samples = new Map(all.map((loads) => [loads, [] as number[][]]));
  for (let turn = 0; turn < turns; turn++)
    for (const loads of shuffled(all)) {
      await prepare?.(loads).then(() => pause(SETTLE_MS));
      const [cpuMs, startMs] = [loads.cluster.cpuMs, performance.now()];
      const work = run(loads).then(() => performance.now() - startMs);
      const [tookMs, ...putMs] = await Promise.all([
        work,
        ...(hasPuts ? [loads.slowestPut(work)] : []),
      ]);
      samples.get(loads)?.push([tookMs / calls, (loads.cluster.cpuMs - cpuMs) / calls, ...putMs]);
    }
  for (const [{ cluster }, rows] of samples)
    for (const [column, name] of ['', ': CPU', ': slowest put'].slice(0, rows[0]?.length).entries())
      cluster.results.set(
        `${title}${name}, ms`,
        summarize(rows.map((row) => row[column] as number)).median,
      );
}
