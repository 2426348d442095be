/** Lowers the scheduling priority of a background thread. */
import { constants, getPriority, setPriority } from 'node:os';
import { processFile } from '../process-facts.ts';

/**
 * Adds `increment` to the niceness of the calling thread, as `nice` does. An absolute value could
 * be below the inherited one, which needs CAP_SYS_NICE.
 */
export function lowerThreadPriority(increment: number): void {
  // Only Linux has a priority for each thread; elsewhere this would set that of the whole process.
  if (process.platform !== 'linux' || increment === 0) return;
  if (mayBeKilled()) return;
  try {
    setPriority(Math.min(getPriority() + increment, constants.priority.PRIORITY_LOW));
  } catch {
    // A seccomp filter may deny the call. The thread then works at the inherited priority.
  }
}

/** `SystemCallFilter=~@resources` kills the process for `setpriority`. Container runtimes allow it. */
function mayBeKilled(): boolean {
  const { env } = process;
  if (env['INVOCATION_ID'] === undefined || /^Seccomp:\s+0$/m.test(processFile('status')))
    return false;
  // Our unit declares its filter harmless.
  return env['ETCDTS_SETPRIORITY_ALLOWED'] !== '1';
}
