/**
 * Decides how V8 and `malloc` treat the memory of the whole process, for each role that it can have.
 * Only a program that owns its process may use this; the library does not.
 */
import { existsSync } from 'node:fs';
import type { Logger } from '../../../base/ports/logger.ts';
import type { Config } from '../../../member/config/config.ts';
import type { MemoryPlan } from '../../../member/config/memory-plan.ts';
import { keepHeapSmall, letHeapGrow } from './heap-growth.ts';
import { collectNearLimit, setMemoryLimit } from './limit-collector.ts';
import {
  avoidHugePages,
  collectGarbagePeriodically,
  type KnownMemory,
  MAIN_THREAD_GARBAGE_BYTES,
  releaseStartMemory,
  trimMallocPeriodically,
} from './memory-release.ts';
import { tryDisableMemoryReducer } from './v8-flags.ts';
import { limitYoungGeneration } from './young-generation.ts';

/** When the v2 proxy or a gateway has loaded its modules. */
const DEFAULT_FLAGS_DELAY_MS = 1000;

/**
 * The gRPC proxy is often a sidecar, and most of its memory would be garbage: closed HTTP/2 streams,
 * and up to 20 MiB that V8's optimizer frees in the first seconds of a load.
 */
const GRPC_PROXY = {
  youngGenerationBytes: 8 * 1024 * 1024,
  trimIntervalMs: 1000,
} as const;

export class ProcessMemory {
  /** Applies unless the process becomes a member or a gRPC proxy. */
  readonly #defaultFlags = setTimeout(letHeapGrow, DEFAULT_FLAGS_DELAY_MS).unref();

  /** Sets the process up for the member that `start` starts. `start` may load the checksum addon. */
  async forMember<Member extends KnownMemory>(
    { dataDir, memory }: Config,
    logger: Logger,
    start: () => Promise<Member>,
  ): Promise<Member> {
    clearTimeout(this.#defaultFlags);
    avoidHugePages();
    // Once a V8 flag has changed, Node compiles its own modules from source, in every new thread. A
    // member with data cannot wait for the WAL thread: it needs the flags to load that data.
    const flagsDue = existsSync(`${dataDir}/member`) ? Promise.resolve() : firstThreadOnline();
    let hasReducer = true;
    void flagsDue.then(() => {
      letHeapGrow();
      // The reducer's collections drop the hidden classes of short-lived objects, and with them the
      // optimized code, which a light load takes minutes to regain. `memory-release.ts` keeps that code.
      hasReducer = !tryDisableMemoryReducer();
    });
    limitYoungGeneration(memory.shares.youngGeneration, flagsDue);
    let member: Member | undefined;
    collectGarbagePeriodically(
      MAIN_THREAD_GARBAGE_BYTES,
      () => member ?? { liveBytes: 0, connections: 0 },
    );
    setMemoryLimit(memory.limitBytes);
    collectNearLimit();
    member = await start();
    if (hasReducer) releaseStartMemory();
    if (!trimMallocPeriodically()) logger.debug('no malloc_trim on this platform');
    return member;
  }

  forGrpcProxy({ source, budgetBytes }: MemoryPlan): void {
    clearTimeout(this.#defaultFlags);
    keepHeapSmall();
    limitYoungGeneration(GRPC_PROXY.youngGenerationBytes);
    collectGarbagePeriodically();
    if (source !== 'default') setMemoryLimit(budgetBytes);
    collectNearLimit();
    releaseStartMemory();
    trimMallocPeriodically(GRPC_PROXY.trimIntervalMs);
  }
}

function firstThreadOnline(): Promise<void> {
  return new Promise((resolve) =>
    process.once('worker', (worker) => worker.once('online', resolve)),
  );
}
