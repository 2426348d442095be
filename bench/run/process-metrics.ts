/** What a process has used, from Linux' /proc. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { BenchError } from '../bench-error.ts';

/** /proc counts in ticks of this length on every platform that Node runs on. */
const TICK_US = 10_000;
/** Places of utime and stime among the fields behind the command's name. */
const UTIME = 11;
const STIME = 12;
/** What proc(5) asks for. */
const RESET_PEAK = '5';
/** Files that a process has open besides the connections: rather too many than too few. */
const OTHER_FILES = 200;

/**
 * CPU time of all threads since the start, user and system, in microseconds, by steps of 10 ms.
 * Throws BENCH_CONNECTION when the process is gone.
 */
export function cpuUs(pid: number): number {
  return usOf(read(pid, 'stat'));
}

/**
 * The same for each thread of a Node process, by its id. None for other programs: threads of Go have
 * no jobs of their own, so no single one is a limit.
 */
export function threadCpuUs(pid: number): Map<string, number> {
  const threads = new Map<string, number>();
  if (!/^(etcd-ts |[^\0]*\bnode\0)/.test(read(pid, 'cmdline'))) return threads;
  for (const id of readdirSync(`/proc/${pid}/task`)) {
    try {
      threads.set(id, usOf(read(pid, `task/${id}/stat`)));
    } catch {
      // The thread has ended meanwhile.
    }
  }
  return threads;
}

/** CPU time of each running thread in nanoseconds, by thread ID: precise enough for an idle process. */
export function threadRunNs(pid: number): Map<string, number> {
  // Throws BENCH_CONNECTION if the process is gone, or the kernel has no schedstat.
  read(pid, 'schedstat');
  const threads = new Map<string, number>();
  for (const id of readdirSync(`/proc/${pid}/task`)) {
    try {
      threads.set(id, Number.parseInt(read(pid, `task/${id}/schedstat`), 10));
    } catch {
      // The thread has exited meanwhile.
    }
  }
  return threads;
}

function usOf(stat: string): number {
  // The name is in parentheses and may hold any character.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return (Number(fields[UTIME]) + Number(fields[STIME])) * TICK_US;
}

/** CPU time of several processes; undefined: there are none. */
export function cpuUsOf(pids: readonly number[]): number | undefined {
  return sum(pids.map(cpuUs));
}

/** Resident memory of several processes; undefined: there are none. */
export function residentBytesOf(pids: readonly number[]): number | undefined {
  return sum(pids.map(residentBytes));
}

/** Resident memory in bytes, shared pages included. Throws BENCH_CONNECTION like {@link cpuUs}. */
export function residentBytes(pid: number): number {
  return kibibytes(pid, 'VmRSS');
}

/**
 * Resident memory that no file backs (RssAnon), in bytes: what the kernel cannot reclaim under a
 * memory limit. Undefined while the process is not running.
 */
export function anonymousBytes(pid: number): number | undefined {
  try {
    const bytes = kibibytes(pid, 'RssAnon');
    // A process that has exited has a status without memory until it is reaped.
    return Number.isNaN(bytes) ? undefined : bytes;
  } catch {
    return undefined;
  }
}

/** Forgets the peak of the resident memory so far. Throws BENCH_CONNECTION like {@link cpuUs}. */
export function resetPeakResidentBytes(pid: number): void {
  try {
    writeFileSync(`/proc/${pid}/clear_refs`, RESET_PEAK);
  } catch (error) {
    throw new BenchError('BENCH_CONNECTION', `there is no process ${pid}`, error);
  }
}

/** Peak of the resident memory in bytes. Throws BENCH_CONNECTION like {@link cpuUs}. */
export function peakResidentBytes(pid: number): number {
  return kibibytes(pid, 'VmHWM');
}

/** How many files the process may have open. Throws BENCH_CONNECTION like {@link cpuUs}. */
export function openFilesMax(pid: number): number {
  const soft = /^Max open files\s+(\w+)/m.exec(read(pid, 'limits'))?.[1];
  return soft === 'unlimited' ? Number.POSITIVE_INFINITY : Number(soft);
}

/**
 * Throws BENCH_OPTIONS unless the process may have so many connections. Node and Go raise their
 * limit to the hard one by themselves, so that one is what matters.
 */
export function requireFiles(who: string, pid: number, connections: number): void {
  const max = openFilesMax(pid);
  const needed = connections + OTHER_FILES;
  if (max >= needed) return;
  const text = `${who} may have ${max} files open, and needs ${needed}: raise the hard limit`;
  throw new BenchError('BENCH_OPTIONS', `${text} (ulimit -Hn, or prlimit --nofile)`);
}

function kibibytes(pid: number, field: 'VmRSS' | 'VmHWM' | 'RssAnon'): number {
  const found = new RegExp(`^${field}:\\s+(\\d+) kB$`, 'm').exec(read(pid, 'status'))?.[1];
  return Number(found ?? Number.NaN) * 1024;
}

function sum(figures: readonly number[]): number | undefined {
  return figures.length === 0 ? undefined : figures.reduce((one, other) => one + other);
}

function read(pid: number, file: string): string {
  try {
    return readFileSync(`/proc/${pid}/${file}`, 'latin1');
  } catch (error) {
    throw new BenchError('BENCH_CONNECTION', `there is no process ${pid}`, error);
  }
}
