/**
 * Handles signals as a Go program such as etcd does, where Node would exit or open its debugger.
 * Must parse on old versions of Node; see `node-version.ts`.
 */
import { closeSync, readFileSync, readlinkSync } from 'node:fs';
import { isatty } from 'node:tty';

/**
 * Go ignores these by default. Node exits on all but SIGUSR1, which opens the inspector port and
 * lets any local user run code in this process.
 */
export const IGNORED_SIGNALS: readonly NodeJS.Signals[] = [
  'SIGUSR1',
  'SIGUSR2',
  'SIGALRM',
  'SIGVTALRM',
  'SIGXCPU',
  'SIGIO',
  'SIGPWR',
];

/** The exit code of a Go program on SIGQUIT. */
const QUIT_CODE = 2;

/** Installs the signal handlers. Call it first: Node's defaults apply until then. */
export function installSignalHandlers(): void {
  for (const signal of IGNORED_SIGNALS) process.on(signal, ignore);
  if (isHangupIgnored()) process.on('SIGHUP', ignore);
  releaseClosedTerminalAtExit();
  process.on('SIGQUIT', () => {
    process.stderr.write(`SIGQUIT: quit\n${stateText()}`);
    process.exit(QUIT_CODE);
  });
}

/** At exit, Node restores the settings of its terminal, and aborts if that has been closed. */
export function releaseClosedTerminalAtExit(): void {
  const terminals = [0, 1, 2].filter((fd) => isatty(fd));
  process.on('exit', () => {
    for (const fd of terminals) if (!isatty(fd)) closeSync(fd);
  });
}

function ignore(): void {
  // Having a listener disables Node's default action.
}

/** A report on the process for SIGQUIT, where Go prints the stacks of its goroutines. */
function stateText(): string {
  const counts = new Map<string, number>();
  for (const name of process.getActiveResourcesInfo()) {
    const count = counts.get(name);
    counts.set(name, count === undefined ? 1 : count + 1);
  }
  const { rss, heapUsed, external } = process.memoryUsage();
  const facts = {
    node: process.version,
    uptimeS: Math.round(process.uptime()),
    memory: { rss, heapUsed, external },
    resources: Object.fromEntries(counts),
  };
  return `${JSON.stringify(facts, undefined, 2)}\n`;
}

/** Evidence for detecting that the process was started under `nohup`. */
export interface LaunchTraces {
  /** The variable `_`, in which bash, zsh and ksh put the program that they start. */
  readonly startedProgram: string;
  /** The text of `/proc/PID/status` of the parent. */
  readonly parentStatus: string;
  /** The text of `/proc/self/fdinfo/0`. */
  readonly stdinInfo: string;
  /** The file that stdout goes to. */
  readonly stdout: string;
}

/**
 * Whether this process was started with SIGHUP ignored, as by `nohup`. Node resets the signal
 * disposition before any script runs, so it has to be inferred.
 */
function isHangupIgnored(): boolean {
  const { _: startedProgram = '' } = process.env;
  return showsNohup({
    startedProgram,
    parentStatus: textOf(() => readFileSync(`/proc/${process.ppid}/status`, 'utf8')),
    stdinInfo: textOf(() => readFileSync('/proc/self/fdinfo/0', 'utf8')),
    stdout: textOf(() => readlinkSync('/proc/self/fd/1')),
  });
}

export function showsNohup(traces: LaunchTraces): boolean {
  const { startedProgram, parentStatus, stdinInfo, stdout } = traces;
  // SIGHUP is the lowest bit of the mask. Children inherit ignored signals.
  const isIgnoredByParent = /^SigIgn:\s*[\da-f]*[13579bdf]$/m.test(parentStatus);
  // nohup replaces a terminal on stdin with a write-only descriptor.
  const isStdinUnreadable = /^flags:\s*[0-7]*[15]$/m.test(stdinInfo);
  return (
    /(?:^|\/)nohup$/.test(startedProgram) ||
    stdout.endsWith('/nohup.out') ||
    isIgnoredByParent ||
    isStdinUnreadable
  );
}

/** Returns '' if `read` throws, as it does without `/proc`. */
function textOf(read: () => string): string {
  try {
    return read();
  } catch {
    return '';
  }
}
