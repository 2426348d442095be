/** The command `etcd-ts`, after the checks of `etcd-ts.ts`. */

import {
  type CommandHost,
  type Ending,
  exitAfterOutput,
  processHost,
} from '../src/cli/command-host.ts';
import type { StartServer } from '../src/daemon/command/member-or-proxy.ts';
import { DRY_RUN, runEtcd } from '../src/daemon/command/run-etcd.ts';
import { Server } from '../src/daemon/server.ts';
import { preventCoreFiles } from '../src/server/platform/core-files.ts';
import { useHardwareCrc } from '../src/server/platform/hardware-crc.ts';
import { ProcessMemory } from '../src/server/platform/memory/process-memory.ts';
import { nameProcess } from '../src/server/platform/process-name.ts';

nameProcess('etcd');
preventCoreFiles();
const memory = new ProcessMemory();

const startMember: StartServer = (config, logger) =>
  memory.forMember(config, logger, () => {
    if (!useHardwareCrc()) logger.info('no hardware CRC-32 on this platform; using zlib');
    return Server.start(config, logger);
  });

const host: CommandHost = {
  ...processHost(),
  limitProxyMemory: (plan) => memory.forGrpcProxy(plan),
};
const [command, ...argv] = host.argv;
void (command === DRY_RUN.name ? runDry() : runEtcd(host, startMember)).then(exitAfterOutput);

async function runDry(): Promise<Ending> {
  const { dryRun } = await import('../src/daemon/dry-run/dry-run.ts');
  return dryRun({ ...host, argv });
}
