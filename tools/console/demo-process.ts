/** The demo's member as a child process. The npm package ships it, so it imports nothing from `test/`. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';

const ETCD_TS = fileURLToPath(new URL('../../bin/etcd-ts.js', import.meta.url));
const LOG_TAIL_CHARACTERS = 10_000;

export class DemoProcess {
  /** `host:port` for clients; it stays the same across restarts. */
  readonly endpoint: string;
  /** Resolves when the process that was started last has exited. */
  exited: Promise<unknown> = Promise.resolve();
  readonly #folder = mkdtempSync(join(tmpdir(), 'etcd-ts-demo-'));
  readonly #flags: readonly string[];
  #child: ChildProcess | undefined;
  #isDisposed = false;

  /** Chooses the ports and makes a temporary data directory; {@link start} runs the member. `limits` is its limits file. */
  static async create(flags: readonly string[], limits: string): Promise<DemoProcess> {
    const [client = '', peer = ''] = await freeAddresses(2);
    return new DemoProcess(client, `http://${peer}`, flags, limits);
  }

  private constructor(endpoint: string, peerUrl: string, flags: readonly string[], limits: string) {
    this.endpoint = endpoint;
    writeFileSync(join(this.#folder, 'limits.yml'), limits);
    this.#flags = [
      `--data-dir=${join(this.#folder, 'data')}`,
      `--listen-client-urls=http://${endpoint}`,
      `--advertise-client-urls=http://${endpoint}`,
      `--listen-peer-urls=${peerUrl}`,
      `--initial-advertise-peer-urls=${peerUrl}`,
      `--limits-file=${join(this.#folder, 'limits.yml')}`,
      ...flags,
    ];
  }

  get isRunning(): boolean {
    return this.#child?.exitCode === null && this.#child.signalCode === null;
  }

  /** Resolves when the member serves clients. Rejects with the end of its log if it exits first. */
  async start(): Promise<void> {
    if (this.#isDisposed) throw new TypeError('the demo has ended');
    // Settings that are meant for a real member must not apply, least of all its data directory.
    const env = Object.fromEntries(
      Object.entries(process.env).filter(([name]) => !name.startsWith('ETCD_')),
    );
    const child = spawn(process.execPath, [ETCD_TS, ...this.#flags], {
      env,
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    let log = '';
    child.stderr.on('data', (chunk: Buffer) => {
      log = (log + chunk.toString()).slice(-LOG_TAIL_CHARACTERS);
    });
    this.#child = child;
    this.exited = once(child, 'close');
    while (this.isRunning) {
      const response = await fetch(`http://${this.endpoint}/health`).catch(() => undefined);
      if (response?.ok === true) return;
      await sleep(50);
    }
    await this.exited;
    throw new TypeError(`the member exited:\n${log}`);
  }

  async stop(signal: NodeJS.Signals): Promise<void> {
    this.#child?.kill(signal);
    await this.exited;
  }

  /** Kills the member and removes its data. */
  async dispose(): Promise<void> {
    this.#isDisposed = true;
    await this.stop('SIGKILL');
    rmSync(this.#folder, { recursive: true, force: true });
  }
}

/** All are bound at the same time, so that they differ. */
async function freeAddresses(count: number): Promise<string[]> {
  const servers = Array.from({ length: count }, () => createServer().listen(0, '127.0.0.1'));
  await Promise.all(servers.map((server) => once(server, 'listening')));
  const addresses = servers.map((server) => `127.0.0.1:${(server.address() as AddressInfo).port}`);
  await Promise.all(servers.map((server) => once(server.close(), 'close')));
  return addresses;
}
