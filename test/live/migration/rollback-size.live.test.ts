// run: long

/** Compares the files that etcd-ts writes, and its estimates, with etcd's after a defragmentation. */
import assert from 'node:assert/strict';
import { mkdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { BboltWriter, EtcdLayout, encodeMetaPages } from '../../../src/bbolt/index.ts';
import { revisionKey } from '../../../src/mvcc/backend/revision-key.ts';
import { SeededRandom } from '../../sim/seeded-random.ts';
import { call, grpcClient, KV } from '../../support/clients/grpc-client.ts';
import { withFile } from '../../support/core/bbolt/disk-files.ts';
import { untilLogged } from '../../support/member-log.ts';
import {
  etcdLine,
  liveSkipReason,
  MemberProcess,
  ownCommand,
  realTool,
  run,
  temporaryFolder,
} from '../../support/processes.ts';

const PAGE_BYTES = 4096;
const MIB = 1024 * 1024;
/** An element header and a revision key. */
const ROW_OVERHEAD = 16 + 17;

type Sizes = (row: number) => number;

/** Sizes on both sides of those at which `rows` rows fill `bytes`. */
function around(bytes: number, rows: number): number[] {
  const size = Math.floor((bytes - 16) / rows) - ROW_OVERHEAD;
  return [size, size + 1];
}

function shapes(): [string, Sizes][] {
  const random = new SeededRandom(1);
  const between = (low: number, high: number): number => low + random.below(high - low);
  const steps = Array.from({ length: 30 }, (_, n) => Math.round(100 * 10 ** ((4 * n) / 29)));
  const edges = [
    ...[1, 2, 3, 4].flatMap((rows) => around(0.9 * PAGE_BYTES, rows)),
    ...[1, 2, 3, 5, 16, 17, 128].flatMap((pages) =>
      [1, 2].flatMap((rows) => around(pages * PAGE_BYTES, rows)),
    ),
  ];
  return [
    ...[...new Set([...steps, ...edges, 1900])].map((size): [string, Sizes] => [
      `${size}`,
      () => size,
    ]),
    ['1 to 3 kB', () => between(1000, 3000)],
    ['100 bytes to 10 kB', () => between(100, 10_000)],
    ['100 bytes to 1 MB', () => Math.round(100 * 10 ** (between(0, 4000) / 1000))],
    ['100 and 3,700 in turn', (row) => (row % 2 === 0 ? 100 : 3700)],
    ['every tenth 5 kB', (row) => (row % 10 === 0 ? 5000 : 100)],
    ['every third 70 kB', (row) => (row % 3 === 0 ? 70_000 : 1900)],
  ];
}

/** Writes about 2 MiB of rows. Returns the size that `EtcdLayout` predicts. */
function writeRows(path: string, sizes: Sizes): number {
  const writer = BboltWriter.forFile();
  const layout = new EtcdLayout();
  const pages: Uint8Array[] = [];
  writer.beginBucket(Buffer.from('key'));
  for (let row = 0; layout.bytes < 2 * MIB; row++) {
    const [key, value] = [revisionKey(row + 2, 0), new Uint8Array(sizes(row))];
    writer.put(key, value);
    layout.add(key.length, value.length);
    pages.push(...writer.take());
  }
  writeFileSync(path, Buffer.concat([encodeMetaPages(writer.end()), ...pages, ...writer.take()]));
  return layout.bytes;
}

function assertNear(estimate: number, actual: number, what: string): void {
  assert.ok(Math.abs(estimate / actual - 1) < 0.05, `${what}: ${estimate}, but etcd has ${actual}`);
}

describe('the size of the database on etcd', { skip: liveSkipReason('etcd', 'etcdutl') }, () => {
  it('BBOLT-I9 values from 100 bytes to 1 MB, and mixed sizes', async (t) => {
    const folder = temporaryFolder();
    t.after(() => rmSync(folder, { recursive: true }));
    mkdirSync(join(folder, 'member', 'snap'), { recursive: true });
    const path = join(folder, 'member', 'snap', 'db');
    for (const [name, sizes] of shapes()) {
      const predicted = writeRows(path, sizes);
      const written = statSync(path).size;
      const { code, stderr } = await run(realTool('etcdutl') ?? 'etcdutl', [
        'defrag',
        `--data-dir=${folder}`,
      ]);
      assert.equal(code, 0, stderr);
      const etcdBytes = withFile(path, ({ meta }) => meta.pages * meta.pageBytes);
      assert.ok(written <= 1.1 * etcdBytes, `${name}: ${written} bytes, but etcd has ${etcdBytes}`);
      assertNear(predicted, etcdBytes, name);
    }
  });

  it('a trial period warns of the size on etcd, and the quota that migrate prints suffices', async (t) => {
    const flags = [`--quota-backend-bytes=${8 * MIB}`, `--max-cluster-version=${etcdLine()}`];
    const own = await MemberProcess.start({ kind: 'etcd-ts', flags });
    t.after(() => own.dispose());
    const client = grpcClient(own.endpoint);
    t.after(() => client.close());
    // Two of these values take two pages on etcd.
    for (let n = 0; n < 2000; n += 100) {
      const puts = Array.from({ length: 100 }, (_, i) =>
        KV.put(client, Buffer.from(`k${n + i}`), Buffer.alloc(2100)),
      );
      await Promise.all(puts);
    }
    await untilLogged(own, 'after a rollback to etcd, the database size would reach 95 %');
    assert.doesNotMatch(own.log, /database size has reached/);
    const metrics = await (await fetch(`http://${own.endpoint}/metrics`)).text();
    const estimate = Number(/^etcd_ts_rollback_db_size_bytes (\S+)/m.exec(metrics)?.[1]);
    await own.stop();

    const [command, ...words] = ownCommand('etcdutl-ts');
    const migrated = await run(command, [
      ...words,
      'migrate',
      `--data-dir=${own.dataDir}`,
      `--target-version=${etcdLine()}`,
    ]);
    const quota = /--quota-backend-bytes=\d+/.exec(migrated.stderr)?.[0];
    assert.ok(quota !== undefined, migrated.stderr);
    const etcd = await MemberProcess.start({ kind: 'etcd', folder: own.folder, flags: [quota] });
    const etcdClient = grpcClient(etcd.endpoint);
    try {
      await call(etcdClient, '/etcdserverpb.Maintenance/Defragment', {});
      const { dbSize } = await call(etcdClient, '/etcdserverpb.Maintenance/Status', {});
      assertNear(estimate, Number(dbSize), 'the metric');
      await KV.put(etcdClient, Buffer.from('probe'), Buffer.alloc(2100));
    } finally {
      etcdClient.close();
      await etcd.stop();
    }
  });
});
