/**
 * Whether this process may reserve the memory of more threads. Reserved memory need not be resident,
 * so these limits can be far away from the memory limit.
 */
import { humanBytes } from '../../../base/human-bytes.ts';
import type { MemoryPool, ReadText } from '../../../member/config/cgroup-limits.ts';
import { parseBytes, parseLimit, textOf } from '../process-facts.ts';

const MIB = 1024 * 1024;
/** Covers a thread's code range, stack and heap, and the buffers of its work: about 95 MiB. */
const WRITABLE_BYTES = 192 * MIB;
/** Also its `malloc` arena and V8's tables: up to 425 MiB. */
const ADDRESS_SPACE_BYTES = 512 * MIB;
/** `vm.overcommit_memory` with which the kernel counts every writable reservation. */
const STRICT_OVERCOMMIT = '2';

/** The threads that the value cache leaves memory for: those of a busy member on a large machine. */
const FUTURE_THREADS = 8;

interface ReservationLimit extends MemoryPool {
  readonly name: string;
  readonly threadBytes: number;
}

/** Names the limit that leaves too little for `threads` threads. Undefined if `/proc` shows none. */
export function reservationObstacle(threads: number, read: ReadText = textOf): string | undefined {
  for (const { name, threadBytes, freeBytes } of reservationLimits(read)) {
    const [needed, left] = [threads * threadBytes, Math.max(freeBytes, 0)];
    if (left < needed)
      return `it needs to reserve ${humanBytes(needed)}, but ${name} leaves ${humanBytes(left)}`;
  }
  return undefined;
}

/** What each limit leaves after the threads that may still start. */
export function reservationPools(read: ReadText): MemoryPool[] {
  return reservationLimits(read).map(({ sizeBytes, freeBytes, threadBytes }) => ({
    sizeBytes,
    freeBytes: freeBytes - FUTURE_THREADS * threadBytes,
  }));
}

function reservationLimits(read: ReadText): ReservationLimit[] {
  const [limits, status] = [read('/proc/self/limits'), read('/proc/self/status')];
  const isStrict = read('/proc/sys/vm/overcommit_memory').trim() === STRICT_OVERCOMMIT;
  const system = isStrict ? read('/proc/meminfo') : '';
  const limit = (name: string, threadBytes: number, sizeBytes?: number, usedBytes = 0) =>
    sizeBytes === undefined
      ? []
      : [{ name, threadBytes, sizeBytes, freeBytes: sizeBytes - usedBytes }];
  return [
    ...limit(
      'ulimit -v',
      ADDRESS_SPACE_BYTES,
      parseLimit(limits, 'Max address space'),
      parseBytes(status, 'VmSize'),
    ),
    ...limit(
      'ulimit -d',
      WRITABLE_BYTES,
      parseLimit(limits, 'Max data size'),
      parseBytes(status, 'VmData'),
    ),
    ...limit(
      'vm.overcommit_memory=2',
      WRITABLE_BYTES,
      parseBytes(system, 'CommitLimit'),
      parseBytes(system, 'Committed_AS'),
    ),
  ];
}
