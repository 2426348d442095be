/**
 * How much more memory this process may reserve. Reserved memory need not be resident, so these
 * limits can be far away from the memory limit.
 */
import { parseBytes, parseLimit, textOf } from './process-facts.ts';

/** `vm.overcommit_memory` with which the kernel counts every writable reservation. */
const STRICT_OVERCOMMIT = '2';

export interface Reservable {
  readonly bytes: number;
  /** The setting that limits it, as an operator knows it. */
  readonly limit: string;
}

/** The tightest limit. Infinite where there is none, or `/proc` does not show it. */
export function reservableMemory(read: (path: string) => string = textOf): Reservable {
  const [limits, status] = [read('/proc/self/limits'), read('/proc/self/status')];
  const isStrict = read('/proc/sys/vm/overcommit_memory').trim() === STRICT_OVERCOMMIT;
  const system = isStrict ? read('/proc/meminfo') : '';
  const below = (limit: string, max = Infinity, used = 0) => ({ limit, bytes: max - used });
  return [
    below('ulimit -v', parseLimit(limits, 'Max address space'), parseBytes(status, 'VmSize')),
    below('ulimit -d', parseLimit(limits, 'Max data size'), parseBytes(status, 'VmData')),
    below(
      'vm.overcommit_memory=2',
      parseBytes(system, 'CommitLimit'),
      parseBytes(system, 'Committed_AS'),
    ),
  ].reduce((tightest, next) => (next.bytes < tightest.bytes ? next : tightest));
}
