/**
 * The memory of one member over time, in MiB. A leak raises `heapUsed` or `mallocUsed`, which are
 * measured after a collection. Garbage and fragmentation raise only the other numbers.
 */
import assert from 'node:assert/strict';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { memoryMib } from '../support/clients/bystander.ts';
import type { MemberProcess } from '../support/processes.ts';
import { until } from '../support/until.ts';

type Sample = Record<string, number>;

/** The variables that make a member of etcd-ts write its reports to `directory`. */
export function probeEnvironment(directory: string): string[] {
  const probe = fileURLToPath(new URL('./memory-probe.cjs', import.meta.url));
  return [`NODE_OPTIONS=--require "${probe}"`, `SOAK_PROBE_DIR=${directory}`];
}

export class MemoryRecord {
  peakMib = 0;
  readonly #minutes: Sample[] = [];
  readonly #member: MemberProcess;
  readonly #probeDirectory: string | undefined;

  /** Without `probeDirectory`, only RssAnon is recorded. */
  constructor(member: MemberProcess, probeDirectory: string | undefined) {
    this.#member = member;
    this.#probeDirectory = probeDirectory;
  }

  /** Samples RssAnon each second until `endMs`. Returns its median, and the probe's report. */
  async recordMinute(endMs: number, signal: AbortSignal): Promise<Sample> {
    const sizes: number[] = [];
    do {
      await sleep(1000, undefined, { signal });
      assert.ok(this.#member.isRunning, `a member has exited:\n${this.#member.log.slice(-3000)}`);
      sizes.push(memoryMib(this.#member));
    } while (performance.now() < endMs);
    this.peakMib = Math.max(this.peakMib, ...sizes);
    const sample = { rssAnon: median(sizes), ...(await this.#probe()) };
    this.#minutes.push(sample);
    return sample;
  }

  /** The medians of the first, second and last third of the run. */
  thirds(): Sample[] {
    const length = this.#minutes.length / 3;
    return [0, 1, 2].map((third) => {
      const samples = this.#minutes.slice(
        Math.floor(third * length),
        Math.ceil((third + 1) * length),
      );
      const medianOf = (name: string): number => median(samples.map((sample) => sample[name] ?? 0));
      return Object.fromEntries(
        Object.keys(samples[0] ?? {}).map((name) => [name, medianOf(name)]),
      );
    });
  }

  async #probe(): Promise<Sample> {
    if (this.#probeDirectory === undefined) return {};
    const path = join(this.#probeDirectory, String(this.#member.pid));
    rmSync(path, { force: true });
    const arenasResident = arenasResidentMib(this.#member);
    this.#member.signal('SIGUSR2');
    await until('the memory probe reports', () => existsSync(path));
    return { arenasResident, ...(JSON.parse(readFileSync(path, 'utf8')) as Sample) };
  }
}

/** glibc's arenas are the heap segment, and the anonymous mappings at multiples of 64 MiB. */
function arenasResidentMib({ pid }: MemberProcess): number {
  const kib = readFileSync(`/proc/${pid}/smaps`, 'utf8')
    .split(/^(?=[0-9a-f]+-)/m)
    .filter((mapping) => /^(\w+[048c]000000-\w+ rw-p 0+ 00:00 0 *|.*\[heap\])\n/.test(mapping))
    .reduce((sum, mapping) => sum + Number(/^Anonymous: +(\d+)/m.exec(mapping)?.[1]), 0);
  return Math.round(kib / 1024);
}

function median(numbers: readonly number[]): number {
  return numbers.toSorted((a, b) => a - b)[numbers.length >> 1] ?? 0;
}
