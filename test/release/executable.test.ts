/** The executable of `ETCD_TS_RELEASE_DIR`, which `run` beside this file unpacks. */

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import {
  chmodSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { WebSocket } from 'ws';
import { findNodeLicence } from '../../tools/release/node-licence.ts';
import { tryRelease } from '../../tools/release/trial.ts';
import { S3Server, s3SkipReason } from '../support/fakes/s3-server.ts';
import { networkSkipReason } from '../support/faults/switched-network.ts';
import {
  freePort,
  liveSkipReason,
  MemberProcess,
  type Place,
  run,
  temporaryFolder,
} from '../support/processes.ts';
import { ROOT } from '../support/project.ts';
import { comes, ctl, page, utl } from '../support/self-healing.ts';

const RELEASE = resolve(process.env['ETCD_TS_RELEASE_DIR'] ?? assert.fail('use test/release/run'));
const skip = liveSkipReason('etcdctl');

function folderFor(t: TestContext): string {
  const folder = temporaryFolder();
  chmodSync(folder, 0o777);
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

/**
 * A read-only root with nothing but the release, its system libraries and /proc, for a user without
 * privileges. Only `volume` is writable.
 */
function bareRoot(t: TestContext, volume: string, volumeOptions = 'rw'): Place {
  const root = folderFor(t);
  const listing = execFileSync('ldd', [join(RELEASE, 'etcd')], { encoding: 'utf8' });
  const libraries = [...listing.matchAll(/(\/\S+) \(0x/g)].map(([, path = '']) => path);
  const standard = dirname(/\/\S+\/libc\.so\.6/.exec(listing)?.[0] ?? '');
  // The checksum addon also needs librt, which is part of glibc.
  for (const path of [...libraries, join(standard, 'librt.so.1')]) {
    // Without `ld.so.cache`, the loader searches only its standard directories.
    const directory = join(root, basename(path).startsWith('ld-') ? dirname(path) : standard);
    mkdirSync(directory, { recursive: true });
    copyFileSync(path, join(directory, basename(path)));
  }
  for (const path of ['/proc', RELEASE, volume]) mkdirSync(join(root, path), { recursive: true });
  const script = `set -e
    mount --bind ${root} ${root}; mount -o remount,bind,ro ${root}
    mount -t proc proc ${root}/proc
    mount --bind -o ro ${RELEASE} ${root}${RELEASE}
    mount --bind ${volume} ${root}${volume}; mount -o remount,bind,${volumeOptions} ${root}${volume}
    exec chroot --userspec=60:60 ${root} "$@"`;
  return { address: '127.0.0.1', command: ['unshare', '--mount', 'sh', '-c', script, 'sh'] };
}

function runAt({ command: [program, ...args] }: Place, name: string, ...flags: string[]) {
  return run(program, [...args, join(RELEASE, name), ...flags]);
}

describe('the release archive', () => {
  it('has four links to one executable, whose name selects the server or etcdutl', async () => {
    const names = ['etcd', 'etcd-ts', 'etcdutl', 'etcdutl-ts'];
    assert.equal(new Set(names.map((name) => statSync(join(RELEASE, name)).ino)).size, 1);
    for (const name of names) {
      const isEtcdutl = name.startsWith('etcdutl');
      const version = await run(join(RELEASE, name), [isEtcdutl ? 'version' : '--version']);
      assert.match(version.stdout, isEtcdutl ? /^etcdutl version: 3\.7/ : /^etcd Version: 3\.7/);
      const help = await run(join(RELEASE, name), ['--help']);
      assert.match(help.stdout + help.stderr, isEtcdutl ? /snapshot/ : /--listen-client-urls/);
    }
  });

  it('has the unit where the commands that install it expect it', () => {
    const page = readFileSync(join(ROOT, 'contrib/systemd/README.md'), 'utf8');
    const [, unit = ''] = /^install .* (\S+\.service) /m.exec(page) ?? assert.fail();
    assert.match(readFileSync(join(RELEASE, unit), 'utf8'), /^ExecStart=etcd-ts$/m);
  });

  it('has the manual that the unit names, and every page to which a page links', () => {
    const unit = readFileSync(join(RELEASE, 'etcd-ts.service'), 'utf8');
    const [, start = ''] = /^Documentation=file:\/opt\/etcd-ts\/(.*)/m.exec(unit) ?? assert.fail();
    const pages = new Set([join(RELEASE, start)]);
    for (const path of pages) {
      const links = readFileSync(path, 'utf8').match(/(?<=\]\()[^:)#]+\.(?:md|png|svg)\b/g) ?? [];
      for (const target of links.map((link) => join(dirname(path), link))) {
        assert.ok(existsSync(target), `${path} links to ${target}`);
        if (target.endsWith('.md')) pages.add(target);
      }
    }
    assert.ok(pages.has(join(RELEASE, 'docs/guide/lost-quorum.md')));
  });

  it('is not built if the executable fails to start', async (t) => {
    const folder = folderFor(t);
    writeFileSync(join(folder, 'etcd'), '#!/bin/sh\necho no addon >&2; exit 1', { mode: 0o755 });
    await assert.rejects(tryRelease(folder, folder), /exited before it served clients\nno addon/);
  });

  it('is not built without the licence of Node, and the error says where to get it', (t) => {
    const folder = folderFor(t);
    const find = (): string => findNodeLicence(join(folder, 'bin/node'), 'v26.1.0');
    assert.throws(find, /LICENSE from an archive in https:\/\/nodejs.org\/dist\/v26.1.0\/,/);
    writeFileSync(join(folder, 'LICENSE'), '');
    assert.equal(find(), join(folder, 'LICENSE'));
  });

  it('has the licences of Node, of native libraries, and of bundled packages', () => {
    const text = readFileSync(join(RELEASE, 'THIRD-PARTY-LICENSES.txt'), 'utf8');
    assert.match(text, /^Node\.js v\d+.*\n\nthe licence of Node\.js\n/);
    for (const name of ['LevelDB', 'Snappy', 'pino', '@aws-sdk/client-s3', 'ws', 'preact']) {
      assert.ok(text.includes(`-\n${name}\n\n`), name);
    }
  });
});

describe('the executable on a bare, read-only root', {
  skip: skip === false ? networkSkipReason() : skip,
}, () => {
  it('serves with every kind of thread, the console and auto TLS, and survives kill -9', async (t) => {
    const folder = folderFor(t);
    const place = bareRoot(t, folder);
    const consoleUrl = `http://127.0.0.1:${await freePort()}`;
    writeFileSync(join(folder, 'jwt.key'), 'a secret of thirty-two bytes or more');
    writeFileSync(
      join(folder, 'limits.yaml'),
      'limits: [{ name: all, requests-per-second: 1000 }]',
    );
    const member = await MemberProcess.start({
      kind: 'etcd-ts',
      place,
      folder,
      servesTls: true,
      flags: [
        '--auto-tls',
        '--write-db-interval=1s',
        `--listen-console-urls=${consoleUrl}`,
        `--auth-token=jwt,sign-method=HS256,priv-key=${folder}/jwt.key`,
        `--limits-file=${folder}/limits.yaml`,
      ],
    });
    t.after(() => member.kill());
    assert.match(member.log, /starting connection threads/);

    const secure = { endpoint: `https://${member.secureEndpoint}` };
    const anyCertificate = ['--insecure-transport=false', '--insecure-skip-tls-verify'];
    assert.equal(await ctl(secure, ...anyCertificate, 'put', 'greeting', 'hello'), 'OK\n');

    const html = await (await fetch(consoleUrl)).text();
    const script = /src="(main-\w+\.js)"/.exec(html)?.[1];
    assert.equal((await fetch(`${consoleUrl}/${script}`)).status, 200);

    const socket = new WebSocket(`ws://${member.endpoint}/v3/watch`);
    await once(socket, 'open');
    socket.send(JSON.stringify({ create_request: { key: 'YQ==' } }));
    assert.match(String((await once(socket, 'message'))[0]), /"created":true/);
    socket.terminate();

    const snapshot = join(folder, 'saved.db');
    assert.match(await ctl(member, 'snapshot', 'save', snapshot), /Snapshot saved/);
    chmodSync(snapshot, 0o644);
    const restore = ['snapshot', 'restore', snapshot, `--data-dir=${folder}/restored`];
    const restored = await runAt(place, 'etcdutl', ...restore);
    assert.equal(restored.code, 0, restored.stderr);
    await comes(/\bdb\b(?!\.)/, () => readdirSync(join(member.dataDir, 'member/snap')).join(' '));

    await ctl(member, 'user', 'add', 'root:secret');
    await ctl(member, 'user', 'grant-role', 'root', 'root');
    assert.match(await ctl(member, 'auth', 'enable'), /Authentication Enabled/);
    assert.doesNotMatch(member.log, /no hardware CRC|failed to lock|"level":"error"/);
    await member.kill();
    await member.restart();
    const value = await ctl(member, '--user=root:secret', 'get', 'greeting', '--print-value-only');
    assert.equal(value, 'hello\n');
    assert.equal(await member.stop(), -15);
    const files = readdirSync(folder, { recursive: true, encoding: 'utf8' });
    assert.deepEqual(
      files.filter((name) => name.includes('.etcd-ts-')),
      [],
    );
  });

  it('without a usable directory for native addons, fails to start with advice, and keeps the data', async (t) => {
    const folder = folderFor(t);
    const options = { kind: 'etcd-ts', folder, flags: ['--auto-repair-interval=1m'] } as const;
    const member = await MemberProcess.start({ ...options, place: bareRoot(t, folder) });
    t.after(() => member.kill());
    await ctl(member, 'put', 'greeting', 'hello');
    await member.stop();

    const place = bareRoot(t, folder, 'noexec');
    assert.equal((await runAt(place, 'etcd', '--version')).code, 0);
    const failing = await MemberProcess.launch({ ...options, place });
    assert.equal(await failing.exited, 1);
    assert.match(failing.log, /failed to unpack the native addons into .*\(noexec\).*set TMPDIR/);
    assert.deepEqual(readdirSync(member.dataDir), ['member']);

    await member.restart();
    assert.equal(await ctl(member, 'get', 'greeting', '--print-value-only'), 'hello\n');
    await member.stop();
  });
});

describe('the executable and S3', { skip: skip === false ? s3SkipReason() : skip }, () => {
  it('makes an encrypted backup, and restores it', async (t) => {
    const s3 = new S3Server();
    t.after(() => s3.dispose());
    await s3.start();
    const folder = folderFor(t);
    const identity = join(folder, 'identity');
    await run('age-keygen', ['-o', identity]);
    const recipient = /age1\w+/.exec(readFileSync(identity, 'utf8'))?.[0];
    const url = `--backup-url=s3://backups/release?endpoint=${s3.endpoint}`;
    const member = await MemberProcess.start({
      kind: 'etcd-ts',
      folder,
      flags: [url, `--backup-age-recipients=${recipient}`, '--backup-log-interval=200ms'],
    });
    t.after(() => member.kill());
    await ctl(member, 'put', 'greeting', 'hello');
    await comes(/verified a snapshot/, () => member.log);
    await comes(/^etcd_ts_backup_unsaved_seconds 0$/m, () => page(member, '/metrics'));
    await member.stop();
    assert.match(
      await utl('restore', url, '--trial', `--age-identity=${identity}`, `--work-dir=${folder}`),
      /^0 .* revision 2 /,
    );
  });
});
