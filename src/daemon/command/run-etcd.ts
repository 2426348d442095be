/** The `etcd-ts` command: reads the configuration, opens the log, runs a member or a subcommand. */

import type { CommandHost, Ending } from '../../cli/command-host.ts';
import { errorFields, hintLine } from '../../cli/hints.ts';
import { defaultLogger, type RunningServer, runDaemon } from '../../cli/run-daemon.ts';
import { runSubcommand, type Subcommand } from '../../cli/subcommand.ts';
import { type MemberAccess, wantsWelcome, welcomeText } from '../../cli/welcome.ts';
import { ConfigError } from '../../member/config/errors.ts';
import {
  type Invocation,
  loadConfig,
  type RunInvocation,
} from '../../member/config/load-config.ts';
import { gatewayCommand } from '../../proxy/commands/gateway.ts';
import { grpcProxyCommand } from '../../proxy/commands/grpc-proxy/command.ts';
import { buildText } from '../../server/platform/build-facts.ts';
import { type NamedLogger, openLogger } from '../../server/platform/logging/logger.ts';
import { Reloader } from '../../server/reload/reloader.ts';
import { completionSubcommand } from './completion.ts';
import { helpText, usageText } from './help.ts';
import { type StartServer, startMemberOrProxy } from './member-or-proxy.ts';
import { closingFields, logStart } from './start-report.ts';

/** Servers other than the member, selected by the first argument: `etcd-ts gateway start`. */
const SERVERS: readonly Subcommand[] = [gatewayCommand, grpcProxyCommand];
/** Listed for help and completion. `bin/` runs it: it needs the member's flags and startup code. */
export const DRY_RUN: Subcommand = {
  name: 'dry-run',
  takes: ' [flags]',
  about: 'Check whether a member would start with these flags, also while etcd is running',
  flags: [],
  commands: [],
};
const SUBCOMMANDS: readonly Subcommand[] = [
  ...SERVERS,
  DRY_RUN,
  completionSubcommand([...SERVERS, DRY_RUN]),
];

/** Exit code for a command line that cannot be parsed. */
const USAGE_CODE = 2;

/** Runs the command and resolves to how the process must exit. */
export async function runEtcd(host: CommandHost, startServer: StartServer): Promise<Ending> {
  const subcommand = SUBCOMMANDS.find(({ name }) => name === host.argv[0]);
  if (subcommand !== undefined) return runSubcommand(subcommand, host);
  const invocation = await readInvocation(host);
  if ('code' in invocation) return invocation;
  switch (invocation.asks) {
    case 'help':
      host.print(await helpText(SUBCOMMANDS));
      return { code: 0 };
    case 'version':
      host.print(buildText());
      return { code: 0 };
    case 'run':
      return run(host, startServer, invocation);
  }
}

async function readInvocation(host: CommandHost): Promise<Invocation | { code: number }> {
  try {
    return await loadConfig(host);
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    if (error.code === 'CONFIG_USAGE') {
      host.printError(`${error.message}\n${hintLine(error)}${await usageText(SUBCOMMANDS)}`);
      return { code: USAGE_CODE };
    }
    defaultLogger(host).fatal('failed to verify flags', errorFields(error));
    return { code: 1 };
  }
}

async function run(
  host: CommandHost,
  startServer: StartServer,
  invocation: RunInvocation,
): Promise<Ending> {
  const { config, settings, notices } = invocation;
  let logger: NamedLogger;
  try {
    logger = await openLogger(config);
  } catch (error) {
    defaultLogger(host).fatal('failed to verify flags', { error });
    return { code: 1 };
  }
  const reloader = new Reloader(invocation, () => loadConfig(host), logger);
  if (config.autoReload) host.onHangup(() => reloader.reload('SIGHUP'));
  const start = async (): Promise<RunningServer> => {
    for (const { level, message, fields } of notices) logger[level](message, fields);
    logStart(logger, config, settings);
    const server = await startMemberOrProxy(config, logger, startServer);
    if (server.reloadable !== undefined) reloader.start(server.reloadable);
    return server;
  };
  const about = closingFields(config);
  const writingMsMax = config.writeDbAtStopTimeoutMs;
  const welcome = wantsWelcome(host)
    ? (access: MemberAccess): string => welcomeText(invocation, access)
    : undefined;
  const daemon = { what: 'etcd server', about, start, writingMsMax, welcome };
  return runDaemon(host, logger, daemon).finally(() => reloader.stop());
}
