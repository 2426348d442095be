/** etcd's own Go client as a process; built here, so it needs Go and its module proxy. */

import { type ChildProcessWithoutNullStreams, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { skipWithout } from './prerequisites.ts';
import { run } from './processes.ts';
import { ROOT } from './project.ts';

const SOURCE = join(ROOT, 'test', 'support', 'go-client');
const GO_MINOR_MIN = 27;
const BUILD_TIMEOUT_MS = 5 * 60 * 1000;
const LOG_CHARACTERS_MAX = 4000;

/** Why it cannot be built here, or false. */
export function goSkipReason(): string | false {
  const reason = `needs Go 1.${GO_MINOR_MIN}`;
  try {
    const version = execFileSync('go', ['env', 'GOVERSION'], { encoding: 'utf8', cwd: '/' });
    const minor = Number(/^go1\.(\d+)/.exec(version)?.[1]);
    return minor >= GO_MINOR_MIN ? false : skipWithout('go', reason);
  } catch {
    return skipWithout('go', reason);
  }
}

/** Builds the client, or the `program` in a subdirectory, into `folder`; resolves with its path. */
export async function buildGoClient(folder: string, program?: string): Promise<string> {
  const path = join(folder, program ?? 'go-client');
  const args = ['build', '-C', SOURCE, '-o', path, `./${program ?? ''}`];
  const { code, stderr } = await run('go', args, { timeoutMs: BUILD_TIMEOUT_MS });
  if (code !== 0) throw new TypeError(`the Go client does not build: ${stderr}`);
  return path;
}

/** A built program whose output is read while it runs. */
export class GoProcess {
  readonly lines: string[] = [];
  readonly #child: ChildProcessWithoutNullStreams;
  readonly #closed: Promise<unknown>;
  #log = '';

  constructor(path: string, args: readonly string[]) {
    this.#child = spawn(path, args);
    this.#closed = once(this.#child, 'close');
    // `checkNotFailed` reports why a program no longer reads its input.
    this.#child.stdin.on('error', () => undefined);
    createInterface(this.#child.stdout).on('line', (line) => this.lines.push(line));
    this.#child.stderr.on('data', (chunk: Buffer) => {
      this.#log = (this.#log + chunk.toString()).slice(-LOG_CHARACTERS_MAX);
    });
  }

  /** Throws, with the end of the log, if the program has exited with an error. */
  checkNotFailed(): void {
    const status = this.#child.exitCode ?? this.#child.signalCode ?? 0;
    if (status !== 0) throw new TypeError(`the Go client failed (${status}):\n${this.#log}`);
  }

  /** Writes a line to the program's input. */
  send(line: string): void {
    this.#child.stdin.write(`${line}\n`);
  }

  /** Closes the program's input, and waits for it to succeed. */
  async finish(): Promise<void> {
    this.#child.stdin.destroy();
    await this.#closed;
    this.checkNotFailed();
  }

  kill(): void {
    this.#child.kill('SIGKILL');
  }
}
