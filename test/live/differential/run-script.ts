/** Runs a script of etcdctl steps against one endpoint and returns what was printed, step by step. */
import { spawn } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { run } from '../../support/processes.ts';
import { until } from '../../support/until.ts';
import type { CommandStep, LiveStep, Step } from './etcdctl-script.ts';

/** A login must finish within the dial timeout, whose default of 2 s one stall can exceed. */
const TIMEOUTS = { ETCDCTL_DIAL_TIMEOUT: '10s', ETCDCTL_COMMAND_TIMEOUT: '15s' };

export interface StepOutput {
  readonly command: string;
  readonly output: string;
}

export class ScriptRun {
  readonly #etcdctl: string;
  readonly #endpoint: string;
  readonly #memberEndpoint: string;
  readonly #captured = new Map<string, string>();

  /** `memberEndpoint` differs from `endpoint` if that is a proxy. */
  constructor(etcdctl: string, endpoint: string, memberEndpoint: string = endpoint) {
    this.#memberEndpoint = memberEndpoint;
    this.#etcdctl = etcdctl;
    this.#endpoint = endpoint;
  }

  async all(steps: readonly Step[]): Promise<StepOutput[]> {
    const outputs: StepOutput[] = [];
    for (const step of steps) {
      outputs.push('live' in step ? await this.#live(step) : await this.#command(step));
    }
    return outputs;
  }

  async #command(step: CommandStep): Promise<StepOutput> {
    const result = await run(this.#etcdctl, this.#args(step.args), {
      input: this.#filled(step.input ?? ''),
      env: TIMEOUTS,
    });
    const text = `${result.stdout}${result.stderr}exit ${result.code}`;
    if (step.capture !== undefined) {
      const value = step.capture.pattern.exec(text)?.[1];
      if (value !== undefined) this.#capture(step.capture.name, value);
    }
    return this.#output(step.args, text, step.normalise);
  }

  /** Starts the watch, makes the commands, and stops it when it has printed enough. */
  async #live(step: LiveStep): Promise<StepOutput> {
    const idleWatchers = await this.#watchers();
    const env = { ...process.env, ...TIMEOUTS };
    const child = spawn(this.#etcdctl, this.#args(step.live), { env });
    let text = '';
    const collect = (chunk: Buffer): void => {
      text += chunk.toString();
    };
    const untilLines = (lines: number): Promise<boolean> =>
      until(
        () => `${lines} lines of ${step.live.join(' ')}:\n${text}`,
        () => text.split('\n').length > lines,
      );
    child.stdout.on('data', collect);
    child.stderr.on('data', collect);
    const ended = new Promise<void>((resolve) => child.once('close', () => resolve()));
    if (step.input !== undefined) child.stdin.write(step.input);
    try {
      if (step.during.length > 0) {
        const watchers = idleWatchers + (step.watchers ?? 1);
        await until('the watch is created', async () => (await this.#watchers()) >= watchers);
      }
      for (const [at, command] of step.during.entries()) {
        await this.#command(command);
        await untilLines((at + 1) * (step.linesPerCommand ?? 0));
      }
      await untilLines(step.lines);
      // A little longer, so that a line too many is seen as well.
      await sleep(100);
    } finally {
      child.kill('SIGKILL');
      await ended;
    }
    await until('the watch is closed', async () => (await this.#watchers()) <= idleWatchers);
    return this.#output(step.live, text, step.normalise);
  }

  async #watchers(): Promise<number> {
    const page = await (await fetch(`http://${this.#memberEndpoint}/metrics`)).text();
    return Number(/^etcd_debugging_mvcc_watcher_total (\d+)$/m.exec(page)?.[1]);
  }

  #capture(name: string, value: string): void {
    this.#captured.set(name, value);
  }

  #args(args: readonly string[]): string[] {
    return [`--endpoints=${this.#endpoint}`, ...args.map((word) => this.#filled(word))];
  }

  #filled(word: string): string {
    return word.replace(/\{(\w+)\}/g, (whole, name: string) => this.#captured.get(name) ?? whole);
  }

  #output(
    args: readonly string[],
    text: string,
    normalise: ((output: string) => string) | undefined,
  ): StepOutput {
    const comparable = withoutClientNoise(withoutIds((normalise ?? identity)(text)));
    return { command: args.join(' '), output: comparable };
  }
}

const identity = (text: string): string => text;

/**
 * Lease ids come from the server's clock, so they differ from run to run: 16 hex digits that
 * start with 32 or above in text, long decimals in JSON. Every other id is equal, because both
 * servers run on the same ports.
 */
function withoutIds(text: string): string {
  return text
    .replace(/\b(lease |lease")([0-9a-f]{16})\b/g, '$1LEASE')
    .replace(/^[0-9a-f]{16}$/gm, 'LEASE')
    .replace(/("(?:lease|ID|id)"\s*:\s*)\d{15,}/gi, '$1LEASE')
    .replace(/(Lease" : )\d{15,}/g, '$1LEASE');
}

/** What etcdctl logs of itself when a call fails: when it did, its own port and a pointer. */
function withoutClientNoise(text: string): string {
  return text
    .replace(/"ts":"[^"]*"/g, '"ts":"T"')
    .replace(/etcd-endpoints:\/\/0x[0-9a-f]+/g, 'etcd-endpoints://P')
    .replace(/client-[0-9a-f]{8}-[0-9a-f-]{27}/g, 'client-U')
    .replace(/LocalAddr: '[^']*'/g, "LocalAddr: 'A'");
}
