/**
 * The image of the `Dockerfile` and the clusters of the Compose files, in a Docker engine. Needs
 * Docker Compose, and the base images of the `Dockerfile`, which the engine has or can pull.
 */

import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, readFileSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { skipWithout } from './prerequisites.ts';
import { ETCDCTL_TIMEOUTS, type RunResult, realTool, run } from './processes.ts';
import { ROOT } from './project.ts';
import { until } from './until.ts';

type Command = readonly [program: string, ...args: string[]];

function succeeds(...[program, ...args]: Command): boolean {
  return spawnSync(program, args, { stdio: 'ignore', timeout: 30_000 }).status === 0;
}

/** The plugin that the README uses, or else the older standalone program. */
const COMPOSE: Command = succeeds('docker', 'compose', 'version')
  ? ['docker', 'compose']
  : ['docker-compose'];

export const SKIP: string | false =
  !(succeeds('docker', 'info') && succeeds(...COMPOSE, 'version')) &&
  skipWithout('docker', 'needs a Docker engine (DOCKER_HOST) and Docker Compose');

export const PROJECT: string = `etcd-ts-test-${process.pid}`;
const BUILD_MS_MAX = 10 * 60_000;
/** An engine without overlays copies the image for each container, and removes it file by file. */
const COMMAND_MS_MAX = 3 * 60_000;

const ENVIRONMENT = {
  COMPOSE_PROJECT_NAME: PROJECT,
  // BuildKit is Docker's default builder, if the client has its plugin.
  DOCKER_BUILDKIT: succeeds('docker', 'buildx', 'version') ? '1' : '0',
};

/**
 * Copies what the commands need of a checkout to `folder`, and leaves the engine without the image.
 * Its layers are cached, since an engine without a default network can build only on the host's.
 */
export async function prepareCheckout(folder: string, from: string = ROOT): Promise<void> {
  const context = readFileSync(join(from, '.dockerignore'), 'utf8').match(/(?<=^!).*/gm) ?? [];
  const files = ['Dockerfile', '.dockerignore', 'compose.yaml', 'compose.tls.yaml', 'contrib/tls'];
  for (const name of [...context, ...files]) {
    rmSync(join(folder, name), { recursive: true, force: true });
    cpSync(join(from, name), join(folder, name), { recursive: true });
  }
  const args = ['build', '--quiet', '--network=host', '--tag=etcd-ts-test-layers', folder];
  const { code, stderr } = await run('docker', args, { env: ENVIRONMENT, timeoutMs: BUILD_MS_MAX });
  assert.equal(code, 0, stderr);
  await attempt('docker', 'image', 'rm', '--no-prune', 'etcd-ts');
}

/** The first command on a page that matches. */
export function documented(page: string, pattern: RegExp): string {
  const text = readFileSync(join(ROOT, page), 'utf8');
  return pattern.exec(text)?.[0] ?? assert.fail(`${page} has no ${pattern}`);
}

export interface Terminal {
  readonly screen: () => string;
  /** Waits for `count` matches of a global pattern. */
  readonly shows: (pattern: RegExp, count: number) => Promise<void>;
  readonly pressCtrlC: () => void;
  readonly exitCode: Promise<unknown>;
}

/** Runs a shell command in a pseudo-terminal. */
export function inTerminal(line: string, cwd: string): Terminal {
  const adapted = line.replaceAll('docker compose', COMPOSE.join(' '));
  const PATH = `${dirname(realTool('etcdctl') ?? '')}:${process.env['PATH']}`;
  const child = spawn('script', ['-qefc', `stty cols 200 rows 50; ${adapted}`, '/dev/null'], {
    cwd,
    env: { ...process.env, ...ENVIRONMENT, PATH, SHELL: '/bin/bash' },
    timeout: BUILD_MS_MAX,
  });
  let screen = '';
  child.stdout.on('data', (chunk: Buffer) => (screen += chunk.toString()));
  return {
    screen: () => screen,
    shows: async (pattern, count) => {
      const isShown = (): boolean => (screen.match(pattern)?.length ?? 0) >= count;
      const what = (): string => `${pattern} from ${line}: ${screen.slice(-3000)}`;
      await until(what, () => isShown() || child.exitCode !== null, BUILD_MS_MAX);
      assert.ok(isShown(), what());
    },
    pressCtrlC: () => void child.stdin.write('\x03'),
    exitCode: once(child, 'close').then(([code]: unknown[]) => code),
  };
}

/** Runs a shell command in a pseudo-terminal, and returns what it shows. It must succeed. */
export async function typed(line: string, cwd: string): Promise<string> {
  const { exitCode, screen } = inTerminal(line, cwd);
  assert.equal(await exitCode, 0, `${line}: ${screen()}`);
  return screen();
}

export const READY: RegExp = /ready to serve client requests/g;

function attempt(...[program, ...args]: Command): Promise<RunResult> {
  return run(program, args, { env: ENVIRONMENT, timeoutMs: COMMAND_MS_MAX });
}

/** Runs a command once, and returns its output. It must succeed. */
async function command(...line: Command): Promise<string> {
  const { code, stdout, stderr } = await attempt(...line);
  assert.equal(code, 0, `${line.join(' ')}: ${stdout}${stderr}`);
  return stdout;
}

export const docker = (...args: readonly string[]): Promise<string> => command('docker', ...args);

/** The image's HEALTHCHECK, which the engine runs every 15 s. */
export const HEALTH_CHECK: readonly string[] = ['node', '/opt/etcd-ts/health-check.js'];

/** Waits until the member that `etcdctl` reaches serves a linearizable read, so it has a leader. */
export async function untilHealthy(...etcdctl: Command): Promise<void> {
  let output = '';
  await until(
    () => `${etcdctl.join(' ')} endpoint health; last output: ${output}`,
    async () => {
      const { code, stdout, stderr } = await attempt(...etcdctl, 'endpoint', 'health');
      output = stdout + stderr;
      return code === 0;
    },
  );
}

interface Cluster {
  /** Docker Compose with the files of the cluster. */
  readonly compose: (...args: readonly string[]) => Promise<string>;
  /** etcdctl in the container of a member. */
  readonly inside: (member: string, ...args: readonly string[]) => Promise<string>;
  /** etcdctl on this machine, connected to a member's published port. */
  readonly outside: (port: number, ...args: readonly string[]) => Promise<string>;
  readonly healthy: (...members: readonly string[]) => Promise<void>;
  /** A Go template of `docker inspect`, for each of the members' containers. */
  readonly inspect: (format: string, ...members: readonly string[]) => Promise<string>;
  /** The Compose files restart a member that exits, which would otherwise hide a crash. */
  readonly assertNoRestarts: () => Promise<void>;
}

export function cluster(files: readonly string[], folder: string): Cluster {
  const given = files.flatMap((file) => ['--file', join(folder, file)]);
  const line: Command = [...COMPOSE, '--project-directory', folder, ...given];
  const compose: Cluster['compose'] = (...args) => command(...line, ...args);
  const etcdctlIn = (member: string): Command => [...line, 'exec', '-T', member, 'etcdctl'];
  const scheme = files.length > 1 ? 'https' : 'http';
  const inspect: Cluster['inspect'] = async (format, ...members) => {
    const ids = (await compose('ps', '--all', '--quiet', ...members)).trim().split('\n');
    return docker('inspect', `--format=${format}`, ...ids);
  };
  return {
    compose,
    inspect,
    inside: (member, ...args) => command(...etcdctlIn(member), ...ETCDCTL_TIMEOUTS, ...args),
    outside: (port, ...args) => {
      const endpoint = `--endpoints=${scheme}://127.0.0.1:${port}`;
      return command(realTool('etcdctl') ?? '', endpoint, ...ETCDCTL_TIMEOUTS, ...args);
    },
    healthy: async (...members) => {
      for (const member of members) await untilHealthy(...etcdctlIn(member));
    },
    assertNoRestarts: async () => {
      const counts = await inspect('{{.Name}} {{.RestartCount}}');
      assert.match(counts, /^(\S+ 0\n)+$/);
    },
  };
}
