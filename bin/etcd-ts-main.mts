/** The command `etcd-ts`, after the checks of `etcd-ts.ts`. */

import { existsSync } from 'node:fs';
import { type Ending, exitProcess, processHost } from '../src/server/cli/command-host.ts';
import type { StartServer } from '../src/server/cli/member-or-proxy.ts';
import { DRY_RUN, runEtcd } from '../src/server/cli/run-etcd.ts';
import type { MemoryPlan } from '../src/server/config/memory-plan.ts';
import { useHardwareCrc } from '../src/server/platform/hardware-crc.ts';
import {
  CAN_DISABLE_REDUCER,
  disableMemoryReducer,
  keepHeapSmall,
  letHeapGrow,
} from '../src/server/platform/heap-growth.ts';
import { collectNearLimit, setMemoryLimit } from '../src/server/platform/limit-collector.ts';
import {
  avoidHugePages,
  collectGarbagePeriodically,
  MAIN_THREAD_GARBAGE_BYTES,
  releaseStartMemory,
  trimMallocPeriodically,
} from '../src/server/platform/memory-release.ts';
import { nameProcess } from '../src/server/platform/process-name.ts';
import { limitYoungGeneration } from '../src/server/platform/young-generation.ts';
import { Server } from '../src/server/server.ts';

/** When the v2 proxy or a gateway has loaded its modules. A member sets V8's flags itself. */
const PROXY_FLAGS_DELAY_MS = 1000;

/**
 * The gRPC proxy is often a sidecar, and most of its memory would be garbage: closed HTTP/2 streams,
 * and up to 20 MiB that V8's optimizer frees in the first seconds of a load.
 */
const GRPC_PROXY = {
  youngGenerationBytes: 8 * 1024 * 1024,
  trimIntervalMs: 1000,
} as const;

nameProcess('etcd');
const proxyFlagsTimer = setTimeout(letHeapGrow, PROXY_FLAGS_DELAY_MS).unref();

const startMember: StartServer = async (config, logger) => {
  avoidHugePages();
  if (!useHardwareCrc()) logger.info('no hardware CRC-32C on this platform; using JavaScript');
  clearTimeout(proxyFlagsTimer);
  // Once a V8 flag has changed, Node compiles its own modules from source, in every new thread. A
  // member with data cannot wait for the WAL thread: it needs the flags to load that data.
  const isNew = !existsSync(`${config.dataDir}/member`);
  const flagsDue = isNew ? firstThreadOnline() : Promise.resolve();
  void flagsDue.then(letHeapGrow).then(disableMemoryReducer);
  limitYoungGeneration(config.memory.shares.youngGeneration, flagsDue);
  let server: Server | undefined;
  collectGarbagePeriodically(MAIN_THREAD_GARBAGE_BYTES, () => server?.liveBytes ?? 0);
  setMemoryLimit(config.memory.limitBytes);
  collectNearLimit();
  server = await Server.start(config, logger);
  if (!CAN_DISABLE_REDUCER) releaseStartMemory();
  if (!trimMallocPeriodically()) logger.debug('no malloc_trim on this platform');
  return server;
};

function limitProxyMemory({ source, budgetBytes }: MemoryPlan): void {
  clearTimeout(proxyFlagsTimer);
  keepHeapSmall();
  limitYoungGeneration(GRPC_PROXY.youngGenerationBytes);
  collectGarbagePeriodically();
  if (source !== 'default') setMemoryLimit(budgetBytes);
  collectNearLimit();
  releaseStartMemory();
  trimMallocPeriodically(GRPC_PROXY.trimIntervalMs);
}

const host = { ...processHost(), limitProxyMemory };
const [command, ...argv] = host.argv;
void (command === DRY_RUN.name ? runDry() : runEtcd(host, startMember)).then(exitProcess);

async function runDry(): Promise<Ending> {
  const { dryRun } = await import('../src/server/dry-run/dry-run.ts');
  return dryRun({ ...host, argv });
}

function firstThreadOnline(): Promise<void> {
  return new Promise((resolve) =>
    process.once('worker', (worker) => worker.once('online', resolve)),
  );
}
