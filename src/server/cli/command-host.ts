/**
 * The parts of its process that a command uses: arguments, output, signals. Tests hand in their
 * own.
 */
import { readFileSync } from 'node:fs';
import { findDefaultHost } from '../platform/default-host.ts';
import { writeLastLines } from '../platform/logging/last-lines.ts';
import {
  keepWatchdog,
  type Notified,
  notifySystemd,
  type ServiceState,
} from '../platform/systemd-notify.ts';

export type StopSignal = 'SIGINT' | 'SIGTERM';

/** How the process ends: by an exit code, or by the signal that stopped it. */
export type Ending = { readonly code: number } | { readonly signal: StopSignal };

export interface CommandHost {
  /** Arguments without the interpreter and the program. */
  readonly argv: readonly string[];
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly readFile: (path: string) => Uint8Array;
  readonly defaultHost: () => string | undefined;
  readonly print: (text: string) => void;
  readonly printError: (text: string) => void;
  /** Whether what `printError` prints goes to a terminal. */
  readonly hasTerminal: boolean;
  /** Resolves at the first SIGINT or SIGTERM; a second one ends the process at once. */
  readonly stopSignal: () => Promise<StopSignal>;
  /** Has SIGHUP call `listener`, instead of ending the process. */
  readonly onHangup: (listener: () => void) => void;
  readonly sleep: (ms: number) => Promise<void>;
  /** Tells systemd a state, and never rejects; undefined when systemd has not started us. */
  readonly notify: ((state: ServiceState) => Promise<Notified>) | undefined;
  /** Calls `report` with an error that nobody caught; then the process ends. */
  readonly onCrash: (report: (error: unknown) => void) => void;
}

/** Exit code of a Go program that panics. */
const CRASH_CODE = 2;

/** Time that the service manager has to take a state. Only the end of the process waits for it. */
const NOTIFY_MS: Readonly<Record<ServiceState, number>> = { 'READY=1': 10_000, 'STOPPING=1': 1000 };

/** The host of a real process. */
export function processHost(): CommandHost {
  const socket = process.env['NOTIFY_SOCKET'] ?? '';
  keepWatchdog(process.env);
  endAtSignals(true);
  // Programs that this process runs must not report to the service manager in its name.
  delete process.env['NOTIFY_SOCKET'];
  // A write to a terminal that was closed fails with EIO, which must not end a member.
  if (process.stderr.isTTY) process.stderr.on('error', () => undefined);
  return {
    argv: process.argv.slice(2),
    environment: process.env,
    readFile: (path) => readFileSync(path),
    defaultHost: findDefaultHost,
    print: (text) => process.stdout.write(text),
    printError: (text) => process.stderr.write(text),
    hasTerminal: process.stderr.isTTY === true,
    stopSignal,
    onHangup: (listener) => process.on('SIGHUP', listener),
    sleep: (ms) => new Promise((resolve) => setTimeout(resolve, ms)),
    notify:
      socket === ''
        ? undefined
        : (state) => notifySystemd({ socket, state, timeoutMs: NOTIFY_MS[state] }),
    onCrash: (report) => {
      process.on('uncaughtException', (error) => {
        report(error);
        process.exit(CRASH_CODE);
      });
    },
  };
}

const STOP_SIGNALS = ['SIGINT', 'SIGTERM'] as const;
/** Exit codes that shells give for a process that one of these signals ended. */
const SIGNAL_CODES = { SIGINT: 130, SIGTERM: 143 } as const;

const endBy = (signal: NodeJS.Signals): void =>
  process.exit(SIGNAL_CODES[signal === 'SIGINT' ? 'SIGINT' : 'SIGTERM']);

/**
 * Makes these signals end process 1, that of a container: Linux ignores signals to it that have no
 * handler. Other processes end without our help.
 */
function endAtSignals(ends: boolean): void {
  if (process.pid !== 1) return;
  for (const each of STOP_SIGNALS) process[ends ? 'on' : 'removeListener'](each, endBy);
}

function stopSignal(): Promise<StopSignal> {
  return new Promise((resolve) => {
    const stop = (signal: NodeJS.Signals): void => {
      // Without a handler the next signal ends the process at once.
      for (const each of STOP_SIGNALS) process.removeListener(each, stop);
      endAtSignals(true);
      resolve(signal === 'SIGINT' ? 'SIGINT' : 'SIGTERM');
    };
    endAtSignals(false);
    for (const each of STOP_SIGNALS) process.on(each, stop);
  });
}

/**
 * Ends the process. After a signal it dies of that signal, as etcd does, so that its parent sees
 * the reason; process 1 cannot be killed by signals and exits with 0.
 */
export function endProcess(ending: Ending): void {
  if ('code' in ending) {
    process.exit(ending.code);
  } else if (process.pid === 1) {
    process.exit(0);
  } else {
    writeLastLines();
    process.kill(process.pid, ending.signal);
  }
}
