/** The command `etcd-ts`, after the checks of `etcd-ts.ts`. */

import { endProcess, processHost } from '../src/server/cli/command-host.ts';
import { runEtcd } from '../src/server/cli/run-etcd.ts';
import { useHardwareCrc } from '../src/server/platform/hardware-crc.ts';
import { letHeapGrow } from '../src/server/platform/heap-growth.ts';
import {
  collectGarbagePeriodically,
  releaseStartMemory,
  trimMallocPeriodically,
} from '../src/server/platform/memory-release.ts';
import { nameProcess } from '../src/server/platform/process-name.ts';
import { limitYoungGeneration } from '../src/server/platform/young-generation.ts';
import { Server } from '../src/server/server.ts';

nameProcess('etcd');
letHeapGrow();

void runEtcd(processHost(), async (config, logger) => {
  if (!useHardwareCrc()) logger.info('no hardware CRC-32C on this platform; using JavaScript');
  limitYoungGeneration(config.memory.shares.youngGeneration);
  collectGarbagePeriodically();
  const server = await Server.start(config, logger);
  releaseStartMemory();
  if (!trimMallocPeriodically()) logger.debug('no malloc_trim on this platform');
  return server;
}).then(endProcess);
