/** The command `etcd-ts`, after the checks of `etcd-ts.ts`. */
import { endProcess, processHost } from '../src/server/cli/command-host.ts';
import { runEtcd } from '../src/server/cli/run-etcd.ts';
import { giveBackStartMemory, letHeapGrow } from '../src/server/platform/heap-growth.ts';
import { Server } from '../src/server/server.ts';

letHeapGrow();

void runEtcd(processHost(), async (config, logger) => {
  const server = await Server.start(config, logger);
  giveBackStartMemory();
  return server;
}).then(endProcess);
