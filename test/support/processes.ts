/** Starts real servers as processes, ours and real etcd, each on free ports in a folder of its own. */

import { type ChildProcess, execFile, execFileSync, spawn, spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { untilDisconnected } from './clients/client-channels.ts';
import { containedErrorCheck } from './contained-errors.ts';
import { syncDelayPrefix } from './faults/sync-delay.ts';
import { freePort } from './free-port.ts';
import { skipWithout } from './prerequisites.ts';
import { ROOT } from './project.ts';

export { freePort };

/** Of every member that a test starts, since members inherit the environment; 0 if unset. */
export const CONNECTION_THREADS = Number(process.env['ETCD_CONNECTION_THREADS'] ?? 0);

const SYNC_DELAY_MS = Number(process.env['LIVE_SYNC_DELAY_MS'] ?? 0);

const DIST = join(ROOT, 'dist');
export const ETCD_TS = join(DIST, 'bin', 'etcd-ts.js');

/** What runs one of our commands: the executable in `ETCD_TS_RELEASE_DIR` if set, else the build. */
export function ownCommand(name: 'etcd-ts' | 'etcdutl-ts'): [string, ...string[]] {
  const release = process.env['ETCD_TS_RELEASE_DIR'];
  if (release !== undefined) return [join(release, name)];
  return [process.execPath, join(DIST, 'bin', `${name}.js`)];
}

/** Path of a real etcd tool: from `ETCD_BIN_DIR`, else from the PATH; undefined when there is none. */
export function realTool(name: 'etcd' | 'etcdctl' | 'etcdutl'): string | undefined {
  const folders = [process.env['ETCD_BIN_DIR'], ...(process.env['PATH'] ?? '').split(delimiter)];
  return folders
    .filter((folder) => folder !== undefined && folder !== '')
    .map((folder) => join(folder as string, name))
    .find((path) => existsSync(path));
}

let knownLine: string | undefined;

/** The release line of the etcd that the tests compare with, such as `3.5`; empty if there is none. */
export function etcdLine(): string {
  const etcd = realTool('etcd');
  if (etcd === undefined) return '';
  knownLine ??= /\d+\.\d+/.exec(execFileSync(etcd, ['--version'], { encoding: 'utf8' }))?.[0];
  return knownLine ?? '';
}

/** Every etcdctl to be tried: the one of `ETCD_BIN_DIR` and the one on the PATH, newest first. */
export function etcdctls(): string[] {
  const fromPath = (process.env['PATH'] ?? '')
    .split(delimiter)
    .map((folder) => join(folder, 'etcdctl'))
    .find((path) => existsSync(path));
  const found = [realTool('etcdctl'), fromPath].filter((path) => path !== undefined);
  return [...new Set(found)];
}

/** For an etcdctl command that must succeed: a stall can outlast the defaults of 2 s and 5 s. */
export const ETCDCTL_TIMEOUTS = ['--dial-timeout=20s', '--command-timeout=20s'] as const;

/** Why a test that needs these tools cannot run here, or false if it can. */
export function liveSkipReason(...tools: ('etcd' | 'etcdctl' | 'etcdutl')[]): string | false {
  const missing = tools.filter((tool) => realTool(tool) === undefined);
  if (missing.length === 0) return false;
  return skipWithout('etcd', `needs ${missing.join(', ')} on the PATH or in ETCD_BIN_DIR`);
}

export function temporaryFolder(): string {
  return mkdtempSync(join(tmpdir(), 'etcd-ts-test-'));
}

export interface RunResult {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** Runs a command to its end; never rejects for an exit status. */
export function run(
  command: string,
  args: readonly string[],
  options: { input?: string; env?: NodeJS.ProcessEnv; timeoutMs?: number } = {},
): Promise<RunResult> {
  return new Promise((resolve) => {
    const child = execFile(
      command,
      args,
      {
        env: { ...process.env, ...options.env },
        timeout: options.timeoutMs ?? 20_000,
        maxBuffer: 64 << 20,
      },
      (error, stdout, stderr) => {
        const code = error === null ? 0 : typeof error.code === 'number' ? error.code : -1;
        resolve({ code, stdout, stderr });
      },
    );
    // A command that reads no input may be gone before it is written.
    child.stdin?.on('error', () => undefined);
    child.stdin?.end(options.input ?? '');
  });
}

/** Where a member runs, if not on this machine as it is. */
export interface Place {
  readonly address: string;
  /** What runs a command there. */
  readonly command: readonly [string, ...string[]];
}

export interface MemberOptions {
  readonly kind: 'etcd-ts' | 'etcd';
  /** The program, if it is not the usual one of its kind. */
  readonly command?: readonly string[];
  readonly place?: Place;
  readonly name?: string;
  readonly folder?: string;
  readonly clientPort?: number;
  readonly peerPort?: number;
  /** The port that peers dial, if a relay is in front of `peerPort`. */
  readonly advertisedPeerPort?: number;
  /** `http` unless given. */
  readonly peerScheme?: 'http' | 'https';
  /** Serves clients over TLS as well, on a port of its own; the certificate is among the flags. */
  readonly servesTls?: boolean;
  /** The cluster it starts with; itself alone unless given. */
  readonly initialCluster?: string;
  readonly flags?: readonly string[];
  /** Added to each of its syncs; `LIVE_SYNC_DELAY_MS` unless given. */
  readonly syncDelayMs?: number | undefined;
}

function serverCommand(kind: MemberOptions['kind']): string[] {
  return kind === 'etcd' ? [realTool('etcd') ?? 'etcd'] : ownCommand('etcd-ts');
}

interface MemberUrls {
  readonly client: string;
  readonly secure: string | undefined;
  readonly peer: string;
}

/** Three members at once took 20 s to serve on two cores that six others kept busy. */
const SERVING_MS_MAX = 60_000;

/** One member as a process. */
export class MemberProcess {
  readonly endpoint: string;
  /** The one that speaks TLS, if there is one. */
  readonly secureEndpoint: string | undefined;
  readonly peerUrl: string;
  readonly dataDir: string;
  readonly folder: string;
  readonly #line: readonly string[];
  #child: ChildProcess | undefined;
  #exit: Promise<number> = Promise.resolve(0);
  log = '';
  /** Unless a test has planted a bug, a contained error fails it. */
  expectsContainedErrors = false;

  private constructor(line: readonly string[], folder: string, urls: MemberUrls) {
    this.#line = line;
    this.folder = folder;
    this.dataDir = join(folder, 'data');
    this.endpoint = urls.client.slice('http://'.length);
    this.secureEndpoint = urls.secure?.slice('https://'.length);
    this.peerUrl = urls.peer;
  }

  /** Starts a member and waits until it serves. */
  static async start(options: MemberOptions): Promise<MemberProcess> {
    const member = await MemberProcess.launch(options);
    await member.untilServing();
    return member;
  }

  /** Starts a member and waits for nothing. */
  static async launch(options: MemberOptions): Promise<MemberProcess> {
    const folder = options.folder ?? temporaryFolder();
    const address = options.place?.address ?? '127.0.0.1';
    const client = `http://${address}:${options.clientPort ?? (await freePort())}`;
    const secure = options.servesTls === true ? [`https://${address}:${await freePort()}`] : [];
    const peerPort = options.peerPort ?? (await freePort());
    const peerHost = `${options.peerScheme ?? 'http'}://${address}`;
    const peer = `${peerHost}:${options.advertisedPeerPort ?? peerPort}`;
    const name = options.name ?? 'default';
    const flags = [
      `--name=${name}`,
      `--data-dir=${join(folder, 'data')}`,
      `--listen-client-urls=${[client, ...secure].join()}`,
      `--advertise-client-urls=${client}`,
      `--listen-peer-urls=${peerHost}:${peerPort}`,
      `--initial-advertise-peer-urls=${peer}`,
      `--initial-cluster=${options.initialCluster ?? `${name}=${peer}`}`,
      ...(options.flags ?? []),
    ];
    const line = [...commandOf(options), ...flags];
    const member = new MemberProcess(line, folder, { client, secure: secure[0], peer });
    member.spawn();
    return member;
  }

  get isRunning(): boolean {
    return this.#child?.exitCode === null && this.#child.signalCode === null;
  }

  get pid(): number {
    return this.#child?.pid ?? 0;
  }

  /** Starts the process (again) on the same folder and ports. */
  async restart(...flags: string[]): Promise<void> {
    this.spawn(...flags);
    await this.untilServing();
  }

  /** Starts the process without waiting for it to serve. `flags` apply to this start only. */
  spawn(...flags: string[]): void {
    const [command = '', ...args] = [...this.#line, ...flags];
    const child = spawn(command, args, { stdio: ['ignore', 'pipe', 'pipe'] });
    this.log = '';
    const check = containedErrorCheck();
    const collect = (chunk: Buffer): void => {
      const text = chunk.toString();
      if (!this.expectsContainedErrors) check(text);
      this.log += text;
      if (this.log.length > 2_000_000) this.log = this.log.slice(-1_000_000);
    };
    child.stdout.on('data', collect);
    child.stderr.on('data', collect);
    this.#child = child;
    this.#exit = new Promise<number>((resolve) => {
      child.once('exit', (code, signal) => resolve(code ?? (signal === 'SIGKILL' ? -9 : -15)));
    }).then(async (code) => {
      // The end of the log may still be in the pipe; the event loop reads it between two turns.
      // 'close' would also wait for any descendant that has inherited the pipe.
      await nextTurn();
      await nextTurn();
      await untilDisconnected(this.endpoint);
      return code;
    });
  }

  get settings(): string[] {
    return this.#line.slice(this.#line.findIndex((word) => word.startsWith('--name=')));
  }

  /** What `etcd-ts dry-run` prints with this member's flags, and `flags`. */
  async dryRun(...flags: string[]): Promise<string> {
    const [command, ...script] = ownCommand('etcd-ts');
    return (await run(command, [...script, 'dry-run', ...this.settings, ...flags])).stdout;
  }

  async untilServing(timeoutMs = SERVING_MS_MAX): Promise<void> {
    const until = Date.now() + timeoutMs;
    let ended: number | undefined;
    void this.#exit.then((code) => {
      ended = code;
    });
    while (Date.now() < until) {
      if (ended !== undefined)
        throw new TypeError(`the member ended (${ended}):\n${this.log}${portHolders(this.log)}`);
      if (await this.#healthy()) return;
      await new Promise((resolve) => setTimeout(resolve, 25));
    }
    throw new TypeError(`the member does not serve:\n${this.log}`);
  }

  async #healthy(): Promise<boolean> {
    try {
      const answer = await fetch(`http://${this.endpoint}/health`);
      return answer.ok;
    } catch {
      return false;
    }
  }

  /** Resolves with the exit status when the process has ended; minus the number for a signal. */
  get exited(): Promise<number> {
    return this.#exit;
  }

  signal(signal: NodeJS.Signals): void {
    this.#child?.kill(signal);
  }

  async kill(): Promise<void> {
    this.signal('SIGKILL');
    await this.#exit;
  }

  async stop(): Promise<number> {
    this.signal('SIGTERM');
    return this.#exit;
  }

  /** Ends the process and removes its folder. */
  async dispose(): Promise<void> {
    await this.kill();
    rmSync(this.folder, { recursive: true, force: true });
  }
}

/** The sockets on the port that a member has failed to bind, with their processes. */
function portHolders(log: string): string {
  const [, port] = /:(\d+): bind: address already in use/.exec(log) ?? [];
  if (port === undefined) return '';
  return spawnSync('ss', ['-tanp', `sport = :${port}`], { encoding: 'utf8' }).stdout ?? '';
}

function commandOf(options: MemberOptions): string[] {
  return [
    ...(options.place?.command ?? []),
    ...syncDelayPrefix(options.syncDelayMs ?? SYNC_DELAY_MS),
    ...(options.command ?? serverCommand(options.kind)),
  ];
}
