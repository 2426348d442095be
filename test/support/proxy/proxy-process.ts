/** Proxies as processes, ours and etcd's. */

import { type ChildProcess, spawn } from 'node:child_process';
import { rmSync } from 'node:fs';
import { untilDisconnected } from '../clients/client-channels.ts';
import { containedErrorCheck } from '../contained-errors.ts';
import { ETCD_TS, freePort, realTool, temporaryFolder } from '../processes.ts';

export interface ProxyProcessOptions {
  readonly kind: 'etcd-ts' | 'etcd';
  /** `grpc-proxy` unless given. */
  readonly subcommand?: 'grpc-proxy' | 'gateway';
  readonly endpoints: readonly string[];
  readonly flags?: readonly string[];
}

/** As long as members get, on a busy machine. */
const SERVING_MS_MAX = 60_000;

export class ProxyProcess {
  readonly endpoint: string;
  log = '';
  /** As in `MemberProcess`. */
  expectsContainedErrors = false;
  readonly #child: ChildProcess;
  readonly #exited: Promise<void>;
  readonly #folder: string;

  private constructor(command: readonly string[], endpoint: string, folder: string) {
    this.endpoint = endpoint;
    this.#folder = folder;
    const [program = '', ...args] = command;
    this.#child = spawn(program, args, {
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    const check = containedErrorCheck();
    const collect = (chunk: Buffer): void => {
      if (!this.expectsContainedErrors) check(chunk.toString());
      this.log = (this.log + chunk.toString()).slice(-1_000_000);
    };
    this.#child.stdout?.on('data', collect);
    this.#child.stderr?.on('data', collect);
    this.#exited = new Promise<void>((resolve) => this.#child.once('exit', () => resolve())).then(
      () => untilDisconnected(this.endpoint),
    );
  }

  /** Starts a proxy and waits until it and the cluster behind it answer. */
  static async start(options: ProxyProcessOptions): Promise<ProxyProcess> {
    const { kind, subcommand = 'grpc-proxy', endpoints, flags = [] } = options;
    const endpoint = `127.0.0.1:${await freePort()}`;
    const program = kind === 'etcd' ? [realTool('etcd') ?? 'etcd'] : [process.execPath, ETCD_TS];
    const folder = temporaryFolder();
    const own = [`--listen-addr=${endpoint}`, ...flags];
    if (subcommand === 'grpc-proxy')
      own.unshift(`--advertise-client-url=${endpoint}`, `--data-dir=${folder}`);
    const proxy = new ProxyProcess(
      [...program, subcommand, 'start', `--endpoints=${endpoints.join()}`, ...own],
      endpoint,
      folder,
    );
    await proxy.#untilServing();
    return proxy;
  }

  get isRunning(): boolean {
    return this.#child.exitCode === null && this.#child.signalCode === null;
  }

  get pid(): number {
    return this.#child.pid ?? 0;
  }

  async #untilServing(): Promise<void> {
    const until = Date.now() + SERVING_MS_MAX;
    while (Date.now() < until && this.#child.exitCode === null) {
      const answer = await fetch(`http://${this.endpoint}/health`).catch(() => undefined);
      if (answer?.ok === true) return;
      await new Promise((resolve) => setTimeout(resolve, 25));
    }
    throw new TypeError(`the proxy does not serve:\n${this.log}`);
  }

  async dispose(): Promise<void> {
    this.#child.kill('SIGKILL');
    await this.#exited;
    rmSync(this.#folder, { recursive: true, force: true });
  }
}
