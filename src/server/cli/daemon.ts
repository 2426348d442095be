/**
 * Runs a server until a signal or a failure ends it: logs both, tells the service manager, and says
 * how the process has to end.
 */

import type { LogFields } from '../../base/ports/logger.ts';
import { ServerError } from '../cluster/server-error.ts';
import type { LogLevel } from '../config/log-options.ts';
import { withoutPasswords } from '../config/secrets.ts';
import { makeLogger, type NamedLogger } from '../platform/logging/logger.ts';
import type { Reloadable } from '../reload/reloader.ts';
import type { CommandHost, Ending } from './command-host.ts';
import { errorFields } from './hints.ts';
import type { MemberAccess } from './welcome.ts';

/** A member or a proxy that has started. */
export interface RunningServer {
  /** Rejects when the server cannot go on. */
  readonly failed: Promise<never>;
  /** Logs that clients are served. */
  announce?(): void;
  /** How clients reach it; only a member has it. */
  readonly access?: MemberAccess;
  /** Takes new settings; only a member has it. */
  readonly reloadable?: Reloadable | undefined;
  stop(): Promise<void>;
}

/** The log when no configuration says otherwise: JSON lines on stderr, as etcd's. */
export function defaultLogger(
  { printError }: Pick<CommandHost, 'printError'>,
  level: LogLevel = 'info',
): NamedLogger {
  return makeLogger({ level, format: 'json' }, printError);
}

/** Go's names of the signals. */
const GO_SIGNALS = { SIGINT: 'interrupt', SIGTERM: 'terminated' } as const;

/** Time that a server has to stop after a signal; then the process ends without it. */
export const STOP_MS_MAX = 5_000;
/** Time to close all files when the state for etcd is written, or has turned out to take too long. */
const CLOSING_MS = 2_000;

/** A server to run: its name and fields for the last lines of the log, and how it starts. */
export interface DaemonOptions {
  readonly what: string;
  readonly about: LogFields;
  readonly start: () => Promise<RunningServer>;
  /** How long after a signal the server may still be writing what it leaves to etcd. */
  readonly writingMsMax?: number;
  /** Plain text for the person who has started the server, printed once clients are served. */
  readonly welcome?: ((access: MemberAccess) => string) | undefined;
}

/** Serves until a signal or a failure, and resolves to how the process has to end. */
export async function runDaemon(
  host: CommandHost,
  logger: NamedLogger,
  daemon: DaemonOptions,
): Promise<Ending> {
  host.onCrash((error) => logger.fatal('the member crashed', failure(error)));
  logger.info('Running: ', { args: withoutPasswords(host.argv) });
  let server: RunningServer;
  try {
    server = await daemon.start();
  } catch (error) {
    if (isRemoval(error)) return removed(logger, error);
    logger.fatal('failed to start etcd', failure(error));
    return { code: 1 };
  }
  // Signals are taken first: one may follow the news at once, and must lead to a clean stop.
  const ending = serve(host, { ...daemon, server }, logger);
  server.announce?.();
  void tellReady(host, logger);
  if (daemon.welcome !== undefined && server.access !== undefined) {
    host.printError(daemon.welcome(server.access));
  }
  return ending;
}

/** Tells the service manager that clients are served. They are, whether or not this succeeds. */
async function tellReady({ notify }: CommandHost, logger: NamedLogger): Promise<void> {
  if (notify === undefined) return;
  logger.info('notifying init daemon');
  const notified = await notify('READY=1');
  if ('sender' in notified) {
    logger.info('successfully notified init daemon', { sender: notified.sender });
  } else {
    logger.error('failed to notify systemd for readiness', { failures: notified.failures });
  }
}

/** Log fields of an error. Operating errors have a code and say enough; a bug needs its stack. */
function failure(error: unknown): LogFields {
  if (!(error instanceof Error) || 'code' in error) return errorFields(error);
  return { error, stacktrace: error.stack };
}

function isRemoval(error: unknown): error is ServerError {
  return error instanceof ServerError && error.code === 'SERVER_REMOVED';
}

/** Ends a member that was removed from its cluster. That was asked for, so the exit code is 0. */
function removed(logger: NamedLogger, error: ServerError): Ending {
  logger.warn('server error', { error });
  logger.warn('data-dir used by this member must be removed');
  return { code: 0 };
}

/** Waits for a signal, a failure or the member's removal, and stops the server after a signal. */
async function serve(
  host: CommandHost,
  { server, what, about, writingMsMax = 0 }: DaemonOptions & { readonly server: RunningServer },
  logger: NamedLogger,
): Promise<Ending> {
  try {
    const ending = await Promise.race([
      host.stopSignal().then((signal) => ({ signal })),
      server.failed.catch((error: unknown) => {
        if (isRemoval(error)) return removed(logger, error);
        throw error;
      }),
    ]);
    if ('signal' in ending) {
      logger.info('received signal; shutting down', { signal: GO_SIGNALS[ending.signal] });
    }
    logger.info(`closing ${what}`, about);
    const told = host.notify?.('STOPPING=1');
    const stopped = server.stop().then(() => true);
    const stopMsMax = Math.max(STOP_MS_MAX, writingMsMax + CLOSING_MS);
    const inTime = await Promise.race([stopped, host.sleep(stopMsMax).then(() => false)]);
    await told;
    if (inTime) logger.info(`closed ${what}`, about);
    else logger.warn('the member did not stop in time', { 'timeout-ms': stopMsMax });
    return ending;
  } catch (error) {
    logger.fatal('the member failed', failure(error));
    return { code: 1 };
  }
}
