/**
 * Runs a server until a signal or a failure. Logs the cause, notifies systemd, and returns how the
 * process must exit.
 */

import { isBackendFailure } from '../base/ports/backend.ts';
import type { LogFields } from '../base/ports/logger.ts';
import { EntryFailedError } from '../member/apply/entry-failure.ts';
import { ServerError } from '../member/cluster/server-error.ts';
import type { LogLevel } from '../member/config/log-options.ts';
import { withoutPasswords } from '../member/config/secrets.ts';
import { makeLogger, type NamedLogger } from '../server/platform/logging/logger.ts';
import type { Reloadable } from '../server/reload/reloader.ts';
import type { CommandHost, Ending } from './command-host.ts';
import { errorFields } from './hints.ts';
import type { MemberAccess } from './welcome.ts';

/** A member or a proxy that has started. */
export interface RunningServer {
  /** Rejects on a fatal error. */
  readonly failed: Promise<never>;
  /** Logs that clients are served. It is called once a signal causes a graceful shutdown. */
  announce(): void;
  /** How clients connect to the member; undefined for a proxy. */
  readonly access?: MemberAccess;
  /** Applies a reloaded configuration; undefined for a proxy. */
  readonly reloadable?: Reloadable | undefined;
  stop(): Promise<void>;
}

/** The logger to use without a configuration: JSON lines on stderr, as in etcd. */
export function defaultLogger(
  { printError }: Pick<CommandHost, 'printError'>,
  level: LogLevel = 'info',
): NamedLogger {
  return makeLogger({ level, format: 'json' }, printError);
}

/** Go's names of the signals. */
const GO_SIGNALS = { SIGINT: 'interrupt', SIGTERM: 'terminated' } as const;

/** Timeout for a graceful shutdown, after which the process exits anyway. */
export const STOP_MS_MAX = 5_000;
/** Time to close all files after the export to `member/snap/db` has finished or timed out. */
const CLOSING_MS = 2_000;

/** `what` and `about` are the server's name and log fields in the shutdown messages. */
export interface DaemonOptions {
  readonly what: string;
  readonly about: LogFields;
  readonly start: () => Promise<RunningServer>;
  /** Time allowed after a signal for writing `member/snap/db` (`--write-db-at-stop-timeout`). */
  readonly writingMsMax?: number;
  /** Plain text for the person who has started the server, printed once clients are served. */
  readonly welcome?: ((access: MemberAccess) => string) | undefined;
}

/** Serves until a signal or a failure, and resolves to how the process must exit. */
export async function runDaemon(
  host: CommandHost,
  logger: NamedLogger,
  daemon: DaemonOptions,
): Promise<Ending> {
  host.onUncaught((error) => handleUncaught(error, logger));
  logger.info('Running: ', { args: withoutPasswords(host.argv) });
  let server: RunningServer;
  try {
    server = await daemon.start();
  } catch (error) {
    if (isRemoval(error)) return reportRemoval(logger, error);
    logger.fatal('failed to start etcd', failureFields(error));
    return { code: 1 };
  }
  // Install the signal handlers before announcing readiness: a signal may follow immediately, and
  // must cause a graceful shutdown.
  const ending = serve(host, { ...daemon, server }, logger);
  server.announce();
  notifyReady(host, logger);
  if (daemon.welcome !== undefined && server.access !== undefined) {
    host.printError(daemon.welcome(server.access));
  }
  return ending;
}

/**
 * The last catch, for the timers, events and promises that have none of their own. The code that changes
 * the replicated state catches its own errors, or throws them as a backend failure (docs/failures.md).
 */
function handleUncaught(error: unknown, logger: NamedLogger): 'contained' | 'fatal' {
  if (isBackendFailure(error)) {
    logger.fatal('the member crashed', failureFields(error));
    return 'fatal';
  }
  logger.contained('uncaught', error);
  return 'contained';
}

/** Sends `READY=1` to systemd. A failure is only logged. */
function notifyReady({ notify }: CommandHost, logger: NamedLogger): void {
  if (notify === undefined) return;
  logger.info('notifying init daemon');
  const error = notify('READY=1');
  if (error === undefined) logger.info('successfully notified init daemon');
  else logger.error('failed to notify systemd for readiness', { error });
}

/** Log fields for an error. An error without a code is a bug, so its stack trace is included. */
function failureFields(error: unknown): LogFields {
  if (error instanceof EntryFailedError)
    return { ...failureFields(error.cause), ...errorFields(error) };
  if (!(error instanceof Error) || 'code' in error) return errorFields(error);
  return { error, stacktrace: error.stack };
}

function isRemoval(error: unknown): error is ServerError {
  return error instanceof ServerError && error.code === 'SERVER_REMOVED';
}

/** Logs that the member was removed from its cluster. That is intended, so the exit code is 0. */
function reportRemoval(logger: NamedLogger, error: ServerError): Ending {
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
        if (isRemoval(error)) return reportRemoval(logger, error);
        throw error;
      }),
    ]);
    if ('signal' in ending) {
      logger.info('received signal; shutting down', { signal: GO_SIGNALS[ending.signal] });
    }
    logger.info(`closing ${what}`, about);
    host.notify?.('STOPPING=1');
    const stopped = server.stop().then(() => true);
    const stopMsMax = Math.max(STOP_MS_MAX, writingMsMax + CLOSING_MS);
    const inTime = await Promise.race([stopped, host.sleep(stopMsMax).then(() => false)]);
    if (inTime) logger.info(`closed ${what}`, about);
    else logger.warn('the member did not stop in time', { 'timeout-ms': stopMsMax });
    return ending;
  } catch (error) {
    logger.fatal('the member failed', failureFields(error));
    return { code: 1 };
  }
}
