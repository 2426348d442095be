/**
 * Whether this process may reserve the memory of more threads. Reserved memory need not be resident,
 * so these limits can be far away from the memory limit.
 */
import { humanBytes } from '../../../base/human-bytes.ts';
import { parseBytes, parseLimit, textOf } from '../process-facts.ts';

const MIB = 1024 * 1024;
/** Covers a thread's code range, stack and heap, and the buffers of its work: about 95 MiB. */
const WRITABLE_BYTES = 192 * MIB;
/** Also its `malloc` arena and V8's tables: up to 425 MiB on Node.js 26, and 140 before. */
const ADDRESS_SPACE_BYTES = 512 * MIB;
/** `vm.overcommit_memory` with which the kernel counts every writable reservation. */
const STRICT_OVERCOMMIT = '2';

/** Names the limit that leaves too little for `threads` threads. Undefined if `/proc` shows none. */
export function reservationObstacle(
  threads: number,
  read: (path: string) => string = textOf,
): string | undefined {
  const [limits, status] = [read('/proc/self/limits'), read('/proc/self/status')];
  const isStrict = read('/proc/sys/vm/overcommit_memory').trim() === STRICT_OVERCOMMIT;
  const system = isStrict ? read('/proc/meminfo') : '';
  const check = (limit: string, threadBytes: number, max = Infinity, used = 0) => {
    const [needed, left] = [threads * threadBytes, Math.max(max - used, 0)];
    if (left >= needed) return undefined;
    return `it needs to reserve ${humanBytes(needed)}, but ${limit} leaves ${humanBytes(left)}`;
  };
  return (
    check(
      'ulimit -v',
      ADDRESS_SPACE_BYTES,
      parseLimit(limits, 'Max address space'),
      parseBytes(status, 'VmSize'),
    ) ??
    check(
      'ulimit -d',
      WRITABLE_BYTES,
      parseLimit(limits, 'Max data size'),
      parseBytes(status, 'VmData'),
    ) ??
    check(
      'vm.overcommit_memory=2',
      WRITABLE_BYTES,
      parseBytes(system, 'CommitLimit'),
      parseBytes(system, 'Committed_AS'),
    )
  );
}
