/** Runs `migrate`, `backup`, `check` and `snapshot save`, and expects etcdutl's messages. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { OfflinePorts } from '../../../../src/etcdutl/offline/ports.ts';
import type { SimDisks } from '../../../sim/sim-disks.ts';
import { writtenInPlace } from '../../../support/core/bbolt/bbolt-files.ts';
import { run } from '../../../support/server/etcdutl.ts';
import { busyMember, PATHS, stoppedPorts } from '../../../support/server/stopped-members.ts';

async function stoppedMemberDisks(): Promise<SimDisks> {
  const sim = await busyMember();
  await sim.stop();
  return sim.disks;
}

const portsOf = (disks: SimDisks): Partial<OfflinePorts> => stoppedPorts(disks);

const QUOTA_LINE =
  /^.*etcd needs --quota-backend-bytes=1048576 or more.*"file-size-bytes": [1-9].*\n/m;

describe('etcdutl-ts migrate', () => {
  it("an invalid target version -> etcdutl's error and exit code", async () => {
    for (const [version, text] of [
      ['3', 'wrong target version format, expected "X.Y", got "3"'],
      ['3.5.0', 'wrong target version format, expected "X.Y", got "3.5.0"'],
      ['x.y', 'failed to parse target version: strconv.ParseInt: parsing "x": invalid syntax'],
      ['3.4', 'target version "3.4" not supported. Minimal "3.5"'],
    ] as const) {
      const ran = await run(`migrate --data-dir /data --target-version ${version}`);
      assert.deepEqual(ran, { code: 128, out: '', err: `Error: ${text}\n` });
    }
  });

  it("a missing data directory -> etcdutl's error", async () => {
    const ran = await run('migrate --data-dir /none --target-version 3.6');
    const err = 'Error: stat /none/member/snap/db: no such file or directory\n';
    assert.deepEqual(ran, { code: 1, out: '', err });
  });

  it("converts, downgrades and upgrades a directory, with etcdutl's messages", async () => {
    const ports = portsOf(await stoppedMemberDisks());
    const migrate = async (words: string): Promise<[number, string]> => {
      const { code, err } = await run(`migrate --data-dir /data --target-version ${words}`, ports);
      assert.equal(QUOTA_LINE.test(err), code === 0, err);
      return [code, err.replace(QUOTA_LINE, '').replaceAll(/^\S+Z\t(\w+)\t\S+\t/gm, '$1 ')];
    };
    const [code, log] = await migrate('3.7');
    assert.equal(code, 0);
    assert.match(log, /info writing the database file/);
    assert.ok(log.endsWith(upToDate('3.7')), log);
    assert.deepEqual(await migrate('3.7'), [0, upToDate('3.7')]);
    // Unlike etcdutl, this also lowers the cluster version of a single-member cluster.
    for (const version of ['3.6', '3.5']) {
      const [, last] = await migrate(version);
      assert.ok(last.endsWith(updated(version)), last);
      assert.deepEqual(await migrate(version), [0, upToDate(version)]);
    }
    for (const [words, expected] of [
      ['3.7', [0, updated('3.6') + updated('3.7')]],
      ['3.5', [0, updated('3.6') + updated('3.5')]],
      ['3.8', [1, 'Error: cannot create migration plan: version "3.8.0" is not supported\n']],
      [
        '4.0',
        [
          1,
          'Error: cannot create migration plan: changing major storage version is not supported\n',
        ],
      ],
    ] as const) {
      assert.deepEqual(await migrate(words), expected);
    }
    const [forced, forcedLog] = await migrate('3.8 --force');
    assert.equal(forced, 0);
    assert.match(forcedLog, /info normal migrate failed, trying with force/);
    assert.match(forcedLog, /warn forcefully set storage version\t\{"storage-version": "3\.8"\}/);
    const [, tooNew] = await migrate('3.7');
    assert.match(tooNew, /version "3\.8\.0" is not supported/);
  });

  it('an etcd-ts directory, an unknown version -> converted only with --force', async () => {
    const disks = await stoppedMemberDisks();
    const line = 'migrate --data-dir /data --target-version 3.8';
    assert.equal((await run(line, portsOf(disks))).code, 1);
    assert.notEqual(disks.files.stat(PATHS.kv), undefined);
    const { code, err } = await run(`${line} --force`, portsOf(disks));
    assert.equal(code, 0);
    assert.match(err, /forcefully set storage version\t\{"storage-version": "3\.8"\}\n/);
  });
});

const updated = (version: string): string =>
  `info updated storage version\t{"new-storage-version": "${version}.0"}\n`;
const upToDate = (version: string): string =>
  `info storage version up-to-date\t{"storage-version": "${version}"}\n`;

describe('etcdutl-ts check', () => {
  it('an intact directory -> exit code 0 and a report, as text or JSON', async () => {
    const ports = portsOf(await stoppedMemberDisks());
    const text = await run('check --data-dir /data', ports);
    assert.equal(text.code, 0);
    assert.match(text.out, /^\/data: layout of etcd-ts\n.*\nok\n$/s);
    const json = await run('check --data-dir /data -w json', ports);
    assert.equal((JSON.parse(json.out) as { ok: boolean }).ok, true);
    const table = await run('check --data-dir /data -w table', ports);
    assert.deepEqual(
      [table.code, table.err],
      [4, 'Error: unsupported output format\nHint: expected one of simple, json\n'],
    );
  });

  it('a missing WAL -> exit code 1 and a report of the problem', async () => {
    const disks = await stoppedMemberDisks();
    disks.files.removeTree(PATHS.wal);
    const ran = await run('check --data-dir /data', portsOf(disks));
    assert.equal(ran.code, 1);
    assert.match(ran.out, /ERROR: \/data\/member\/wal: wal: file not found\n1 problem found\n$/);
    assert.equal(ran.err, 'Error: /data failed the integrity check\n');
  });

  it('a directory that is in use -> exit code 1', async () => {
    const disks = await stoppedMemberDisks();
    const backend = await disks.openFolder(`${PATHS.kv}/1`, 'existing');
    const ran = await run('check --data-dir /data --timeout=1ms', portsOf(disks));
    assert.equal(ran.code, 1);
    assert.equal(ran.out, '');
    await backend.close();
  });

  it("check v2store prints etcdutl's message", async () => {
    const ran = await run('check v2store --data-dir /data', portsOf(await stoppedMemberDisks()));
    const out = 'No custom content found in both v2store and WAL records.\n';
    assert.deepEqual(ran, { code: 0, out, err: '' });
    assert.equal((await run('check v2store --data-dir /none')).code, 0);
  });
});

describe('etcdutl-ts backup and snapshot save', () => {
  it('backup makes an intact copy, and does not overwrite an existing one', async () => {
    const ports = portsOf(await stoppedMemberDisks());
    const line = 'backup --data-dir /data --backup-dir /copy';
    assert.deepEqual(await run(line, ports), { code: 0, out: '', err: '' });
    assert.equal((await run('check --data-dir /copy', ports)).code, 0);
    assert.equal((await run(line, ports)).code, 1);
    assert.equal((await run('backup --data-dir /data', ports)).code, 1);
  });

  it('snapshot save writes a file that snapshot status can read', async () => {
    const ports = portsOf(await stoppedMemberDisks());
    const ran = await run('snapshot save /data/saved.db --data-dir /data', ports);
    assert.deepEqual([ran.code, ran.out], [0, 'Snapshot saved at /data/saved.db\n']);
    const status = await run('snapshot status /data/saved.db -w json', ports);
    assert.equal((JSON.parse(status.out) as { revision: number }).revision, 53);
  });
});

/** A data directory with an etcd-ts backend at index 58, and an etcd database at index `entry`. */
async function withBothDatabases(entry: number): Promise<SimDisks> {
  const disks = await stoppedMemberDisks();
  const meta = {
    consistent_index: `\0\0\0\0\0\0\0${String.fromCharCode(entry)}`,
    storageVersion: '3.6.0',
  };
  const file = disks.files.open(PATHS.database, 'create');
  file.write(writtenInPlace({ key: {}, meta }), 0);
  file.close();
  return disks;
}

describe('etcdutl-ts on a directory with both an etcd-ts and an etcd database', () => {
  for (const [entry, newer, path] of [
    [57, "etcd-ts's", PATHS.kv],
    [59, "etcd's", PATHS.database],
  ] as const) {
    const isEtcdTs = newer === "etcd-ts's";

    it(`hashkv uses the newer database: ${newer}`, async () => {
      const ran = await run('hashkv /data -w json', portsOf(await withBothDatabases(entry)));
      const { hashRevision } = JSON.parse(ran.out) as { hashRevision: number };
      assert.equal(hashRevision, isEtcdTs ? 53 : 1);
    });

    it(`defrag uses the newer database: ${newer}`, async () => {
      const ran = await run('defrag --data-dir /data', portsOf(await withBothDatabases(entry)));
      assert.equal(ran.code, 0);
      const paths = [...ran.err.matchAll(/"path": "([^"]+)"/g)].map(([, found]) => found);
      assert.deepEqual(paths, [path, path]);
    });

    it(`check uses the newer database: ${newer}`, async () => {
      const ran = await run('check --data-dir /data', portsOf(await withBothDatabases(entry)));
      assert.match(
        ran.out,
        isEtcdTs ? /^\/data: layout of etcd-ts\n/ : /^\/data: layout of etcd\n/,
      );
    });

    it(`migrate keeps the newer database: ${newer}`, async () => {
      const ports = portsOf(await withBothDatabases(entry));
      const ran = await run('migrate --data-dir /data --target-version 3.6', ports);
      assert.equal(ran.code, 0);
      assert.match(ran.err, isEtcdTs ? /updated storage version/ : /storage version up-to-date/);
    });

    it(`backup copies the newer database: ${newer}`, async () => {
      const ports = portsOf(await withBothDatabases(entry));
      await run('backup --data-dir /data --backup-dir /copy', ports);
      const ran = await run('snapshot status /copy/member/snap/db -w json', ports);
      const { totalKey } = JSON.parse(ran.out) as { totalKey: number };
      assert.equal(totalKey, isEtcdTs ? 22 : 0);
    });

    it(`snapshot save, ${newer} is newer -> ${isEtcdTs ? 'saved' : 'rejected'}`, async () => {
      const ports = portsOf(await withBothDatabases(entry));
      const ran = await run('snapshot save /saved.db --data-dir /data', ports);
      assert.equal(ran.code, isEtcdTs ? 0 : 1);
    });
  }
});
