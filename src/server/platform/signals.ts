/**
 * Has signals do what they do to a Go program such as etcd, where Node would end or open its
 * debugger. Must be readable for old versions of Node, see `node-version.ts`.
 */
import { readFileSync, readlinkSync } from 'node:fs';

/**
 * Go ignores these unless a program asks for them. Node ends by each but SIGUSR1, which opens a port
 * by which every user of the machine can run code in this process.
 */
const IGNORED: readonly NodeJS.Signals[] = [
  'SIGUSR1',
  'SIGUSR2',
  'SIGALRM',
  'SIGVTALRM',
  'SIGXCPU',
  'SIGIO',
  'SIGPWR',
];

/** Exit code of a Go program that SIGQUIT ends. */
const QUIT_CODE = 2;

/** To be called first of all: until then, signals do what Node has them do. */
export function takeSignals(): void {
  for (const signal of IGNORED) process.on(signal, ignore);
  if (isHangupIgnored()) process.on('SIGHUP', ignore);
  process.on('SIGQUIT', () => {
    process.stderr.write(`SIGQUIT: quit\n${stateText()}`);
    process.exit(QUIT_CODE);
  });
}

function ignore(): void {
  // A listener is what keeps Node from doing anything itself.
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

/** Traces by which a start under `nohup` is recognized. */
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
 * Whether this process was started with SIGHUP ignored, as by `nohup`. Node has reset that before
 * any of our code runs, so it is told by other traces.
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
  // SIGHUP is the first signal, and so the last bit; children inherit that it is ignored.
  const isIgnoredByParent = /^SigIgn:\s*[\da-f]*[13579bdf]$/m.test(parentStatus);
  // In place of a terminal, nohup gives a stdin that can only be written to.
  const isStdinUnreadable = /^flags:\s*[0-7]*[15]$/m.test(stdinInfo);
  return (
    /(?:^|\/)nohup$/.test(startedProgram) ||
    stdout.endsWith('/nohup.out') ||
    isIgnoredByParent ||
    isStdinUnreadable
  );
}

/** Empty where the system does not tell. */
function textOf(read: () => string): string {
  try {
    return read();
  } catch {
    return '';
  }
}
