/**
 * The image of the `Dockerfile` and the clusters of the Compose files, in a real engine. Needs Docker
 * and docker-compose, and the images that the `Dockerfile` needs, which the engine has or can pull.
 */

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { skipWithout } from '../support/prerequisites.ts';
import { ROOT, type RunResult, realTool, run, temporaryFolder } from '../support/processes.ts';

function dockerSkipReason(): string | false {
  try {
    execFileSync('docker', ['info'], { stdio: 'ignore', timeout: 10_000 });
    execFileSync('docker-compose', ['version'], { stdio: 'ignore', timeout: 10_000 });
    return false;
  } catch {
    return skipWithout('docker', 'needs a Docker engine (DOCKER_HOST) and docker-compose');
  }
}

const PROJECT = `etcd-ts-test-${process.pid}`;
const BUILD_MS_MAX = 10 * 60_000;
/** An engine without overlays copies the image for each container, and removes it file by file. */
const COMMAND_MS_MAX = 3 * 60_000;

/** With BuildKit, where the client has it: in a third of the time. */
async function buildImage(): Promise<void> {
  const args = ['build', '--quiet', '--network=host', '--tag=etcd-ts', ROOT];
  for (const buildKit of ['1', '0']) {
    const env = { DOCKER_BUILDKIT: buildKit };
    const { code, stderr } = await run('docker', args, { env, timeoutMs: BUILD_MS_MAX });
    if (code === 0) return;
    if (buildKit === '0') assert.fail(stderr);
  }
}

async function command(program: string, ...args: readonly string[]): Promise<string> {
  const result: RunResult = await run(program, args, {
    env: { COMPOSE_PROJECT_NAME: PROJECT },
    timeoutMs: COMMAND_MS_MAX,
  });
  assert.equal(result.code, 0, `${program} ${args.join(' ')}: ${result.stdout}${result.stderr}`);
  return result.stdout;
}

const docker = (...args: readonly string[]): Promise<string> => command('docker', ...args);

/** What the engine asks every 15 s. */
const HEALTH_CHECK = ['node', '/opt/etcd-ts/health-check.js'];

/** Repeats a command until it succeeds: members take a moment to find a leader. */
async function eventually(attempt: () => Promise<string>): Promise<string> {
  for (let tries = 0; tries < 60; tries++) {
    try {
      return await attempt();
    } catch {
      await new Promise((resolve) => setTimeout(resolve, 500));
    }
  }
  return attempt();
}

interface Cluster {
  /** docker-compose with the files of the cluster. */
  readonly compose: (...args: readonly string[]) => Promise<string>;
  /** etcdctl in the container of a member. */
  readonly inside: (member: string, ...args: readonly string[]) => Promise<string>;
  /** etcdctl on this machine, to a port that a member's is published at. */
  readonly outside: (port: number, ...args: readonly string[]) => Promise<string>;
}

function cluster(files: readonly string[], folder: string): Cluster {
  const given = files.flatMap((file) => ['--file', join(ROOT, file)]);
  const compose: Cluster['compose'] = (...args) =>
    command('docker-compose', '--project-directory', folder, ...given, ...args);
  const scheme = files.length > 1 ? 'https' : 'http';
  return {
    compose,
    inside: (member, ...args) => compose('exec', '-T', member, 'etcdctl', ...args),
    outside: (port, ...args) =>
      command(realTool('etcdctl') ?? '', `--endpoints=${scheme}://127.0.0.1:${port}`, ...args),
  };
}

describe('containers', { skip: dockerSkipReason() }, () => {
  const folder = temporaryFolder();

  before(buildImage);
  after(() => rmSync(folder, { recursive: true }));

  it('runs as etcd does in its image: a configuration file, any user, a volume, a signal', async () => {
    writeFileSync(join(folder, 'etcd.conf'), 'name: m1\nmax-txn-ops: 7\n');
    const name = `${PROJECT}-single`;
    const mount = `--volume=${join(folder, 'etcd.conf')}:/etc/etcd/etcd.conf:ro`;
    const line = ['/usr/local/bin/etcd', '--config-file', '/etc/etcd/etcd.conf'];
    await docker('run', '--detach', '--name', name, '--user=1000', mount, 'etcd-ts', ...line);
    try {
      const put = await eventually(() =>
        docker('exec', name, 'etcdctl', 'put', 'greeting', 'hello'),
      );
      assert.equal(put, 'OK\n');
      const owner = await docker('exec', name, 'stat', '-c', '%u', '/var/lib/etcd/m1.etcd/member');
      assert.equal(owner, '1000\n');

      const etcdctl = (...args: readonly string[]): Promise<string> =>
        docker('exec', name, 'etcdctl', ...args);
      await etcdctl('user', 'add', 'root:secret');
      await etcdctl('user', 'grant-role', 'root', 'root');
      await etcdctl('auth', 'enable');
      assert.match(await docker('exec', name, ...HEALTH_CHECK), /livez: 200/);
      await docker('stop', name);
      assert.equal(await docker('inspect', '--format={{.State.ExitCode}}', name), '0\n');
    } finally {
      await docker('rm', '--force', '--volumes', name);
    }
  });

  it('compose.yaml: a member is killed, and replaced with its volume', async () => {
    const { compose, inside, outside } = cluster(['compose.yaml'], folder);
    try {
      await compose('up', '--detach', '--no-build');
      assert.equal(await eventually(() => inside('a', 'put', 'one', '1')), 'OK\n');
      assert.equal(await outside(22379, 'get', 'one', '--print-value-only'), '1\n');

      assert.equal((await fetch('http://127.0.0.1:2382/')).status, 200);

      await compose('kill', 'b');
      assert.equal(await eventually(() => outside(32379, 'put', 'two', '2')), 'OK\n');
      await compose('rm', '--force', 'b');
      await compose('up', '--detach', '--no-build', 'b');
      const values = ['get', '', '--prefix', '--print-value-only'];
      assert.equal(await eventually(() => inside('b', ...values)), '1\n2\n');

      await compose('kill', 'a', 'c');
      assert.match(await compose('exec', '-T', 'b', ...HEALTH_CHECK), /livez: 200/);
      assert.match(await compose('logs', 'b'), /"msg":"opened storage".*"consistent-index":[1-9]/);
    } finally {
      // Nothing of it is needed any more.
      await compose('kill');
      await compose('down', '--volumes');
    }
  });

  it('compose.tls.yaml: certificates for members and clients', async () => {
    const pki = join(folder, 'pki');
    const sans = 'DNS:a,DNS:b,DNS:c,DNS:localhost,IP:127.0.0.1';
    const make = join(ROOT, 'contrib/tls/make-certificates');
    await command(make, pki, `member=${sans}`, 'root=DNS:root');
    const files = ['compose.yaml', 'compose.tls.yaml'];
    const { compose, inside, outside } = cluster(files, folder);
    const trust = [`--cacert=${pki}/ca.crt`, `--cert=${pki}/root.crt`, `--key=${pki}/root.key`];
    try {
      // Two of three are a majority.
      await compose('up', '--detach', '--no-build', 'a', 'b');
      assert.equal(await eventually(() => inside('a', 'put', 'one', '1')), 'OK\n');
      const value = await outside(22379, ...trust, 'get', 'one', '--print-value-only');
      assert.equal(value, '1\n');
      await compose('exec', '-T', 'a', ...HEALTH_CHECK);
    } finally {
      // Nothing of it is needed any more.
      await compose('kill');
      await compose('down', '--volumes');
    }
  });
});
