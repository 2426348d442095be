/** A command's interface to its process: arguments, output and signals. Tests inject a fake. */

import { readFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import type { MemoryPlan } from '../member/config/memory-plan.ts';
import { withoutUrlPasswords } from '../member/config/secrets.ts';
import { sleep } from '../member/runtime/tasks/async-calls.ts';
import { findDefaultHost } from '../server/platform/dns/default-host.ts';
import { flushLogs } from '../server/platform/logging/last-lines.ts';
import { realScheduler } from '../server/platform/real-ports.ts';
import { type Notify, startSystemdNotifier } from '../server/platform/systemd-notify.ts';
import {
  catchOutputErrors,
  hasBrokenPipe,
  outputFailure,
  whenOutputTaken,
  writeTo,
} from './process-output.ts';

export type StopSignal = 'SIGINT' | 'SIGTERM';

/** How the process exits: with an exit code, or by re-raising the signal that stopped it. */
export type Ending = { readonly code: number } | { readonly signal: StopSignal };

export interface CommandHost {
  /** Arguments without the interpreter and the program. */
  readonly argv: readonly string[];
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly readFile: (path: string) => Uint8Array;
  readonly readFileAsync?: (path: string) => Promise<Uint8Array>;
  readonly defaultHost: () => string | undefined;
  readonly print: (text: string) => void;
  /** Whether what `print` prints is lost, as when the reader of a pipe has exited. */
  readonly isOutputClosed?: () => boolean;
  readonly printError: (text: string) => void;
  /** Whether what `printError` prints goes to a terminal. */
  readonly hasTerminal: boolean;
  /**
   * Resolves at the first SIGINT or SIGTERM. Later ones are ignored, as in etcd: one Ctrl-C arrives
   * twice under a parent that forwards signals, such as npm. SIGQUIT forces an exit.
   */
  readonly stopSignal: () => Promise<StopSignal>;
  /** Calls `listener` on SIGHUP, which then no longer terminates the process. */
  readonly onHangup: (listener: () => void) => void;
  readonly sleep: (ms: number) => Promise<void>;
  /** Notifies systemd (sd_notify). Undefined without `NOTIFY_SOCKET`. */
  readonly notify: Notify | undefined;
  /** Sets up garbage collection for the gRPC proxy. Only a program that owns its process has it. */
  readonly limitProxyMemory?: (plan: MemoryPlan) => void;
  /** Calls `handle` on an uncaught exception or rejection. The process exits unless it is contained. */
  readonly onUncaught: (handle: (error: unknown) => 'contained' | 'fatal') => void;
}

/** Exit code of a Go program that panics. */
const CRASH_CODE = 2;

/** The host of a real process. */
export function processHost(): CommandHost {
  const notify = startSystemdNotifier(process.env);
  exitOnSignalsAsInit();
  // Child processes must not notify systemd on this process's behalf.
  delete process.env['NOTIFY_SOCKET'];
  catchOutputErrors();
  return {
    argv: process.argv.slice(2),
    environment: process.env,
    readFile: (path) => readFileSync(path),
    readFileAsync: (path) => readFile(path),
    defaultHost: findDefaultHost,
    print: (text) => writeTo(process.stdout, text),
    isOutputClosed: () => outputFailure() !== undefined,
    printError: (text) => writeTo(process.stderr, withoutUrlPasswords(text)),
    hasTerminal: process.stderr.isTTY === true,
    stopSignal,
    onHangup: (listener) => process.on('SIGHUP', listener),
    sleep: (ms) => sleep(realScheduler, ms),
    notify,
    onUncaught: (handle) => {
      process.on('uncaughtException', (error) => {
        if (handle(error) === 'fatal') process.exit(CRASH_CODE);
      });
    },
  };
}

const STOP_SIGNALS = ['SIGINT', 'SIGTERM'] as const;
/** The exit codes that shells report for a process killed by these signals. */
const SIGNAL_CODES = { SIGINT: 130, SIGTERM: 143, SIGPIPE: 141 } as const;

const exitForSignal = (signal: NodeJS.Signals): void =>
  process.exit(SIGNAL_CODES[signal === 'SIGINT' ? 'SIGINT' : 'SIGTERM']);

/**
 * Exits on SIGINT and SIGTERM until `stopSignal` takes over. Only PID 1, as in a container, needs
 * this: Linux does not deliver a signal to PID 1 unless it has a handler.
 */
function exitOnSignalsAsInit(): void {
  if (process.pid !== 1) return;
  for (const each of STOP_SIGNALS) process.on(each, exitForSignal);
}

async function stopSignal(): Promise<StopSignal> {
  const signal = await new Promise<StopSignal>((resolve) => {
    for (const each of STOP_SIGNALS)
      process.on(each, () => resolve(each)).removeListener(each, exitForSignal);
  });
  // Closing the terminal must not cut the shutdown short either.
  process.on('SIGHUP', () => undefined);
  return signal;
}

/**
 * Exits the process. Like etcd, it re-raises a stop signal, so that the parent sees the cause. PID
 * 1 cannot be killed that way, and exits with 0.
 */
export function exitProcess(ending: Ending): void {
  if ('code' in ending) {
    process.exit(ending.code);
  } else if (process.pid === 1) {
    process.exit(0);
  } else {
    flushLogs();
    process.removeAllListeners(ending.signal);
    process.kill(process.pid, ending.signal);
  }
}

/**
 * Like {@link exitProcess}, once the queued output is written. If a pipe was closed, the process dies of
 * SIGPIPE instead, as etcd's programs do: shells report that quietly.
 */
export function exitAfterOutput(ending: Ending): void {
  if (!('code' in ending)) return exitProcess(ending);
  whenOutputTaken(() => {
    if (hasBrokenPipe()) return dieOfBrokenPipe();
    const failure = outputFailure();
    if (failure === undefined) return exitProcess(ending);
    writeTo(process.stderr, `Error: failed to write the output: ${failure.message}\n`);
    exitProcess({ code: ending.code || 1 });
  });
}

function dieOfBrokenPipe(): void {
  flushLogs();
  if (process.platform !== 'win32') {
    // Node ignores SIGPIPE. Removing its last listener restores the default action.
    process.on('SIGPIPE', flushLogs).removeAllListeners('SIGPIPE');
    process.kill(process.pid, 'SIGPIPE');
  }
  // PID 1 cannot be killed that way.
  process.exit(SIGNAL_CODES.SIGPIPE);
}
