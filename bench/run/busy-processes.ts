/** Processes that do nothing but take time of the cores from all others. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';

/** Limit on concurrent processes: more would starve the process that has to stop them. */
export const BUSY_PROCESSES_MAX = 100;
/** Counts, and looks now and then whether we are still there: it does not outlive us. */
const COUNT =
  'while kill -0 $PPID 2>/dev/null; do i=0; while [ $i -lt 50000 ]; do i=$((i+1)); done; done';

export class BusyProcesses {
  readonly #children: readonly ChildProcess[];

  /** Resolves when all have begun. */
  static async start(count: number): Promise<BusyProcesses> {
    const children = Array.from({ length: count }, () =>
      spawn('sh', ['-c', COUNT], { stdio: 'ignore' }),
    );
    const processes = new BusyProcesses(children);
    try {
      await Promise.all(children.map((child) => once(child, 'spawn')));
      return processes;
    } catch (error) {
      await processes.end();
      throw error;
    }
  }

  private constructor(children: readonly ChildProcess[]) {
    this.#children = children;
  }

  get pids(): readonly number[] {
    return this.#children.flatMap(({ pid }) => pid ?? []);
  }

  /** Resolves when all are gone. */
  async end(): Promise<void> {
    const begun = this.#children.filter(
      ({ pid, exitCode, signalCode }) =>
        pid !== undefined && exitCode === null && signalCode === null,
    );
    await Promise.all(
      begun.map((child) => {
        const exited = once(child, 'exit');
        child.kill('SIGKILL');
        return exited;
      }),
    );
  }
}

/** Processes and threads of the machine that run or wait for a core, right now. */
export function runnable(): number {
  const [, , , counts = ''] = readFileSync('/proc/loadavg', 'latin1').split(' ');
  return Number(counts.split('/')[0]);
}
