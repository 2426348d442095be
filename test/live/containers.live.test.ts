/**
 * The image of the `Dockerfile` and the clusters of the Compose files, in a Docker engine. Needs
 * Docker Compose, and the base images of the `Dockerfile`, which the engine has or can pull.
 */

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { skipWithout } from '../support/prerequisites.ts';
import {
  ETCDCTL_TIMEOUTS,
  ROOT,
  type RunResult,
  realTool,
  run,
  temporaryFolder,
} from '../support/processes.ts';
import { until } from '../support/until.ts';

type Command = readonly [program: string, ...args: string[]];

function succeeds(...[program, ...args]: Command): boolean {
  return spawnSync(program, args, { stdio: 'ignore', timeout: 30_000 }).status === 0;
}

/** The plugin that the README uses, or else the older standalone program. */
const COMPOSE: Command = succeeds('docker', 'compose', 'version')
  ? ['docker', 'compose']
  : ['docker-compose'];

const SKIP =
  !(succeeds('docker', 'info') && succeeds(...COMPOSE, 'version')) &&
  skipWithout('docker', 'needs a Docker engine (DOCKER_HOST) and Docker Compose');

const PROJECT = `etcd-ts-test-${process.pid}`;
const BUILD_MS_MAX = 10 * 60_000;
/** An engine without overlays copies the image for each container, and removes it file by file. */
const COMMAND_MS_MAX = 3 * 60_000;

/** Uses BuildKit, Docker's default builder, if the client has its plugin. */
async function buildImage(): Promise<void> {
  const args = ['build', '--quiet', '--network=host', '--tag=etcd-ts', ROOT];
  const env = { DOCKER_BUILDKIT: succeeds('docker', 'buildx', 'version') ? '1' : '0' };
  const { code, stderr } = await run('docker', args, { env, timeoutMs: BUILD_MS_MAX });
  assert.equal(code, 0, stderr);
}

function attempt(...[program, ...args]: Command): Promise<RunResult> {
  return run(program, args, { env: { COMPOSE_PROJECT_NAME: PROJECT }, timeoutMs: COMMAND_MS_MAX });
}

/** Runs a command once, and returns its output. It must succeed. */
async function command(...line: Command): Promise<string> {
  const { code, stdout, stderr } = await attempt(...line);
  assert.equal(code, 0, `${line.join(' ')}: ${stdout}${stderr}`);
  return stdout;
}

const docker = (...args: readonly string[]): Promise<string> => command('docker', ...args);

/** The image's HEALTHCHECK, which the engine runs every 15 s. */
const HEALTH_CHECK = ['node', '/opt/etcd-ts/health-check.js'];

/** Waits until the member that `etcdctl` reaches serves a linearizable read, so it has a leader. */
async function untilHealthy(...etcdctl: Command): Promise<void> {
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
  /** The Compose files restart a member that exits, which would otherwise hide a crash. */
  readonly assertNoRestarts: () => Promise<void>;
}

function cluster(files: readonly string[], folder: string): Cluster {
  const given = files.flatMap((file) => ['--file', join(ROOT, file)]);
  const line: Command = [...COMPOSE, '--project-directory', folder, ...given];
  const compose: Cluster['compose'] = (...args) => command(...line, ...args);
  const etcdctlIn = (member: string): Command => [...line, 'exec', '-T', member, 'etcdctl'];
  const scheme = files.length > 1 ? 'https' : 'http';
  return {
    compose,
    inside: (member, ...args) => command(...etcdctlIn(member), ...ETCDCTL_TIMEOUTS, ...args),
    outside: (port, ...args) => {
      const endpoint = `--endpoints=${scheme}://127.0.0.1:${port}`;
      return command(realTool('etcdctl') ?? '', endpoint, ...ETCDCTL_TIMEOUTS, ...args);
    },
    healthy: async (...members) => {
      for (const member of members) await untilHealthy(...etcdctlIn(member));
    },
    assertNoRestarts: async () => {
      const ids = (await compose('ps', '--all', '--quiet')).trim().split('\n');
      const counts = await docker('inspect', '--format={{.Name}} {{.RestartCount}}', ...ids);
      assert.match(counts, /^(\S+ 0\n)+$/);
    },
  };
}

describe('containers', { skip: SKIP }, () => {
  const folder = temporaryFolder();

  before(buildImage);
  after(() => rmSync(folder, { recursive: true }));

  it("runs like etcd's image: configuration file, any user, volume, stop signal", async () => {
    writeFileSync(join(folder, 'etcd.conf'), 'name: m1\nmax-txn-ops: 7\n');
    const name = `${PROJECT}-single`;
    const mount = `--volume=${join(folder, 'etcd.conf')}:/etc/etcd/etcd.conf:ro`;
    const line = ['/usr/local/bin/etcd', '--config-file', '/etc/etcd/etcd.conf'];
    await docker('run', '--detach', '--name', name, '--user=1000', mount, 'etcd-ts', ...line);
    const etcdctl = (...args: readonly string[]): Promise<string> =>
      docker('exec', name, 'etcdctl', ...ETCDCTL_TIMEOUTS, ...args);
    try {
      await untilHealthy('docker', 'exec', name, 'etcdctl');
      assert.equal(await etcdctl('put', 'greeting', 'hello'), 'OK\n');
      const owner = await docker('exec', name, 'stat', '-c', '%u', '/var/lib/etcd/m1.etcd/member');
      assert.equal(owner, '1000\n');
      const roots = await docker('exec', name, 'node', '-p', 'tls.rootCertificates.join("\\n")');
      assert.equal(await docker('exec', name, 'cat', '/etc/ssl/certs/ca-certificates.crt'), roots);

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

  it('compose.yaml: a killed container is recreated on its volume, and has all data', async () => {
    const { compose, inside, outside, healthy, assertNoRestarts } = cluster(
      ['compose.yaml'],
      folder,
    );
    try {
      await compose('up', '--detach', '--no-build');
      await healthy('a', 'b', 'c');
      assert.equal(await inside('a', 'put', 'one', '1'), 'OK\n');
      assert.equal(await outside(22379, 'get', 'one', '--print-value-only'), '1\n');

      assert.equal((await fetch('http://127.0.0.1:2382/')).status, 200);

      await assertNoRestarts();
      await compose('kill', 'b');
      await healthy('c');
      assert.equal(await outside(32379, 'put', 'two', '2'), 'OK\n');
      await compose('rm', '--force', 'b');
      await compose('up', '--detach', '--no-build', 'b');
      const values = ['get', '', '--prefix', '--print-value-only'];
      await healthy('b');
      assert.equal(await inside('b', ...values), '1\n2\n');
      await assertNoRestarts();

      await compose('kill', 'a', 'c');
      assert.match(await compose('exec', '-T', 'b', ...HEALTH_CHECK), /livez: 200/);
      assert.match(await compose('logs', 'b'), /"msg":"opened storage".*"consistent-index":[1-9]/);
    } finally {
      // A graceful stop would only take longer.
      await compose('kill');
      await compose('down', '--volumes');
    }
  });

  it('compose.tls.yaml: the cluster forms and serves clients with mutual TLS', async () => {
    const pki = join(folder, 'pki');
    const sans = 'DNS:a,DNS:b,DNS:c,DNS:localhost,IP:127.0.0.1';
    const make = join(ROOT, 'contrib/tls/make-certificates');
    await command(make, pki, `member=${sans}`, 'root=DNS:root');
    const files = ['compose.yaml', 'compose.tls.yaml'];
    const { compose, inside, outside, healthy, assertNoRestarts } = cluster(files, folder);
    const trust = [`--cacert=${pki}/ca.crt`, `--cert=${pki}/root.crt`, `--key=${pki}/root.key`];
    try {
      // Two of three are a majority.
      await compose('up', '--detach', '--no-build', 'a', 'b');
      await healthy('a', 'b');
      assert.equal(await inside('a', 'put', 'one', '1'), 'OK\n');
      const value = await outside(22379, ...trust, 'get', 'one', '--print-value-only');
      assert.equal(value, '1\n');
      await compose('exec', '-T', 'a', ...HEALTH_CHECK);
      await assertNoRestarts();
    } finally {
      // A graceful stop would only take longer.
      await compose('kill');
      await compose('down', '--volumes');
    }
  });
});
