/** The command `etcd-ts`, after the checks of `etcd-ts.ts`. */

import {
  type CommandHost,
  type Ending,
  exitProcess,
  processHost,
} from '../src/server/cli/command-host.ts';
import type { StartServer } from '../src/server/cli/member-or-proxy.ts';
import { DRY_RUN, runEtcd } from '../src/server/cli/run-etcd.ts';
import { useHardwareCrc } from '../src/server/platform/hardware-crc.ts';
import { ProcessMemory } from '../src/server/platform/process-memory.ts';
import { nameProcess } from '../src/server/platform/process-name.ts';
import { Server } from '../src/server/server.ts';

nameProcess('etcd');
const memory = new ProcessMemory();

const startMember: StartServer = (config, logger) =>
  memory.forMember(config, logger, () => {
    if (!useHardwareCrc()) logger.info('no hardware CRC-32C on this platform; using JavaScript');
    return Server.start(config, logger);
  });

const host: CommandHost = {
  ...processHost(),
  limitProxyMemory: (plan) => memory.forGrpcProxy(plan),
};
const [command, ...argv] = host.argv;
void (command === DRY_RUN.name ? runDry() : runEtcd(host, startMember)).then(exitProcess);

async function runDry(): Promise<Ending> {
  const { dryRun } = await import('../src/server/dry-run/dry-run.ts');
  return dryRun({ ...host, argv });
}
