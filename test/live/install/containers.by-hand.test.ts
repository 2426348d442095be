/** The other commands of docs/containers.md in a terminal, and a member's life under Compose. */
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { after, afterEach, before, describe, it } from 'node:test';
import {
  cluster,
  docker,
  documented,
  inTerminal,
  PROJECT,
  prepareCheckout,
  READY,
  SKIP,
  typed,
  untilHealthy,
} from '../../support/containers.ts';
import { temporaryFolder } from '../../support/processes.ts';
import { until } from '../../support/until.ts';

const PAGE = 'docs/containers.md';
const STATE = '{{.State.Status}} {{.RestartCount}}';

describe('containers, as documented', { skip: SKIP }, () => {
  const folder = temporaryFolder();
  const { compose, inspect, inside, healthy } = cluster(['compose.yaml'], folder);
  const type = (pattern: RegExp, page = PAGE) => typed(documented(page, pattern), folder);
  const remove = async (name: string): Promise<void> => {
    const id = new RegExp(`^(\\w+), started, ${name},`, 'm').exec(
      await inside('a', 'member', 'list'),
    );
    // As in etcd, a removal is refused until the members have been connected for 5 s.
    await until(`the removal of ${name}`, () =>
      inside('a', 'member', 'remove', id?.[1] ?? '').catch((error: unknown) => {
        assert.match(String(error), /unhealthy cluster/);
        return false;
      }),
    );
  };
  const staysDown = async (name: string): Promise<void> => {
    const programs = ['exec', '-T', name, 'sh', '-c', 'cat /proc/[0-9]*/comm || true'];
    await until(`${name} to be idle`, async () => (await compose(...programs)).includes('sleep'));
    assert.match(await compose('logs', name), /permanently removed/);
    assert.equal(await inspect(STATE, name), 'running 0\n');
  };

  before(() => prepareCheckout(folder));
  afterEach(() => type(/docker compose down --volumes/));
  after(() => rmSync(folder, { recursive: true }));

  it('one member alone builds the image, and is published where PUBLISH_IP says', async () => {
    assert.doesNotMatch(
      await typed(`${documented(PAGE, /PUBLISH_IP=[^`\n]*/)} --detach b`, folder),
      /Pulling/,
    );
    assert.equal(await compose('ps', '--services'), 'b\n');
    assert.equal(await compose('port', 'b', '2379'), '0.0.0.0:22379\n');
  });

  it('docker build, run and exec', async (t) => {
    await type(/docker build -t etcd-ts \./, 'README.md');
    t.after(async () => {
      await docker('rm', '--force', PROJECT);
      await docker('volume', 'rm', PROJECT);
    });
    // The names are replaced, since the engine may have a real container and volume with them.
    const own = (pattern: RegExp): string =>
      documented(PAGE, pattern).replace(
        /(?<=--name |exec |stop |--volumes-from )etcd\b|etcd-data/g,
        PROJECT,
      );
    await typed(own(/^docker run.*\n.*/m), folder);
    await untilHealthy('docker', 'exec', PROJECT, 'etcdctl');
    const binding = '--format={{(index .HostConfig.PortBindings "2379/tcp" 0).HostIp}}';
    assert.equal(await docker('inspect', binding, PROJECT), '127.0.0.1\n');
    assert.match(await typed(own(/^docker exec.*/m), folder), /OK/);
    // Killed, so that there is no export.
    await docker('kill', PROJECT);
    await typed(own(/^docker stop.*\n.*/m), folder);
    const member = [
      'run',
      '--rm',
      `--volumes-from=${PROJECT}`,
      'etcd-ts',
      'ls',
      'default.etcd/member',
    ];
    assert.equal(await docker(...member), 'snap\nwal\n');
  });

  it('on loopback: etcdctl inside, a crash, a lost volume, a stop, removal while down and while running', async () => {
    await typed(`${documented(PAGE, /^docker compose up.*/m)} --detach`, folder);
    await healthy('a', 'b', 'c');
    assert.equal(await compose('port', 'c', '2379'), '127.0.0.1:32379\n');
    assert.equal((await type(/^docker compose exec.*/m)).match(/is healthy/g)?.length, 3);
    assert.match(await type(/docker compose exec.*/, 'compose.yaml'), /started, c,/);

    const crash = 'kill -KILL $(grep -l etcd /proc/[0-9]*/comm | cut -d/ -f3)';
    await compose('exec', '-T', '--detach', 'b', 'sh', '-c', crash);
    await until('a restart', async () => (await inspect(STATE, 'b')) === 'running 1\n');
    await healthy('b');

    await compose('stop', 'c');
    await compose('run', '--rm', '--no-deps', '-T', 'c', 'rm', '-r', 'c.etcd');
    await compose('start', 'c');
    await until('the refusal', async () =>
      /already been bootstrapped/.test(await compose('logs', 'c')),
    );
    assert.match(await type(/^docker compose stop c.*\n.*\n.*/m), /has replaced/);
    await healthy('a', 'b', 'c');

    await compose('stop', 'b', 'c');
    assert.equal(await inspect('{{.State.ExitCode}}', 'b', 'c'), '0\n0\n');
    await compose('start', 'b');
    await healthy('a', 'b');
    await remove('c');
    await compose('start', 'c');
    await staysDown('c');
    await remove('b');
    await staysDown('b');
    await compose('stop');
    assert.equal(await inspect('{{.State.ExitCode}}'), '0\n0\n0\n');
  });

  it('Ctrl-C stops all members cleanly', async () => {
    const up = inTerminal(documented('README.md', /docker compose up[^`]*/), folder);
    await up.shows(READY, 3);
    up.pressCtrlC();
    await up.exitCode;
    assert.equal(await inspect('{{.State.Status}} {{.State.ExitCode}}'), 'exited 0\n'.repeat(3));
    assert.equal((await compose('logs')).match(/closed etcd server/g)?.length, 3);
  });

  it('with TLS, until Ctrl-C', async () => {
    await type(/^contrib\/tls.*/m);
    const up = inTerminal(documented(PAGE, /^docker compose -f.*/m), folder);
    await up.shows(READY, 3);
    assert.match(await type(/docker compose exec.*/, 'compose.tls.yaml'), /https:\/\/c:2380/);
    const outside = documented('compose.tls.yaml', /etcdctl --endpoints.*\n.*/).replace('#', '');
    assert.match(await typed(outside, folder), /https:\/\/c:2380/);
    // Its address is in the certificate, so only the name keeps this application from the peer port.
    await typed('contrib/tls/make-certificates pki app=IP:127.0.0.1', folder);
    const get = (name: string, port: number): Promise<string> => {
      const script = `https.get('https://127.0.0.1:${port}/version', {
        ca: fs.readFileSync('/pki/ca.crt'), cert: fs.readFileSync('/pki/${name}.crt'), key: fs.readFileSync('/pki/${name}.key'),
      }, (page) => console.log(page.resume().statusCode)).on('error', () => console.log('rejected'))`;
      return compose('exec', '-T', 'a', 'node', '--eval', script);
    };
    assert.deepEqual(
      [await get('app', 2379), await get('member', 2380), await get('app', 2380)],
      ['200\n', '200\n', 'rejected\n'],
    );
    up.pressCtrlC();
    await up.exitCode;
    assert.equal(await inspect('{{.State.Status}} {{.State.ExitCode}}'), 'exited 0\n'.repeat(3));
  });
});
