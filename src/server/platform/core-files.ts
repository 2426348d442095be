/**
 * Keeps values, passwords and TLS keys out of what a crash leaves behind. A Go program such as etcd
 * handles SIGABRT and SIGSEGV itself, and writes no core file. Node dies of them, also in V8's and
 * LevelDB's own aborts, which no handler can catch. The library must not call this.
 */
import { writeFileSync } from 'node:fs';
import { libcFunction } from './libc.ts';
import { parseLimit, processFile, textOf } from './process-facts.ts';

const RLIMIT_CORE = 4;
/** Too small for a file. Unlike 0, it also keeps Linux from piping the core to a crash collector. */
const NO_CORE_BYTES = 1n;

/** Does nothing under `GOTRACEBACK=crash`, which asks etcd for core files too. */
export function preventCoreFiles(): void {
  if (process.env['GOTRACEBACK'] === 'crash') return;
  // Node's diagnostic reports are off by default. The environment may hold a backup's credentials.
  Object.assign(process.report, { excludeEnv: true });
  try {
    // Under a hard limit of 0, `setrlimit` fails and a crash collector gets the core. It then has no memory.
    writeFileSync('/proc/self/coredump_filter', '0');
  } catch {
    // Not Linux, or a sandbox without that file.
  }
  const isCollected = /^[|@]/.test(textOf('/proc/sys/kernel/core_pattern'));
  if (parseLimit(processFile('limits'), 'Max core file size') === 0 && !isCollected) return;
  const setLimit = libcFunction('int setrlimit(int resource, const void *limits)');
  setLimit?.(RLIMIT_CORE, BigUint64Array.of(NO_CORE_BYTES, NO_CORE_BYTES));
}
