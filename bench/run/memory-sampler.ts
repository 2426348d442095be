/** Samples the RssAnon of members. The kernel keeps a peak of the whole RSS only, mapped files included. */
import { setTimeout as pause } from 'node:timers/promises';
import { summarize } from '../statistics.ts';
import { anonymousBytes } from './process-metrics.ts';

/** RssAnon of one member during a phase; 0 if it was not running. */
export interface MemberMemory {
  /** The median of the samples. */
  readonly steadyBytes: number;
  readonly peakBytes: number;
}

interface Process {
  readonly pid: number;
}

const SAMPLE_MS = 50;

export class MemorySampler {
  readonly #members: readonly Process[];
  readonly #timer: NodeJS.Timeout;
  #samples: number[][] = [];

  /** Reads `members` and their PIDs at each sample, so it follows restarts and replacements. */
  constructor(members: readonly Process[]) {
    this.#members = members;
    this.#timer = setInterval(() => this.#sample(), SAMPLE_MS);
  }

  /** Discards the samples so far. */
  reset(): void {
    this.#samples = [];
  }

  /** The memory of each member since the last {@link reset}. */
  read(): MemberMemory[] {
    this.#sample();
    return this.#members.map((_, at) => {
      const { median, max } = summarize(this.#samples[at] ?? [0]);
      return { steadyBytes: median, peakBytes: max };
    });
  }

  readOf(member: Process): MemberMemory {
    return this.read()[this.#members.indexOf(member)] as MemberMemory;
  }

  /** Waits `idleMs`. Returns the steady memory of that time, and the peak since the last reset. */
  async readAfterIdle(member: Process, idleMs: number): Promise<MemberMemory> {
    const before = this.readOf(member);
    this.reset();
    await pause(idleMs);
    const { steadyBytes, peakBytes } = this.readOf(member);
    return { steadyBytes, peakBytes: Math.max(before.peakBytes, peakBytes) };
  }

  close(): void {
    clearInterval(this.#timer);
  }

  #sample(): void {
    for (const [at, { pid }] of this.#members.entries()) {
      const bytes = anonymousBytes(pid);
      if (bytes !== undefined) (this.#samples[at] ??= []).push(bytes);
    }
  }
}
