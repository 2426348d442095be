// run: long

/** The flags for WAL and snapshot file retention and for fsync; also run on etcd if installed. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { grpcClient, KV } from '../../support/clients/grpc-client.ts';
import { liveSkipReason, MemberProcess } from '../../support/processes.ts';
import { until } from '../../support/until.ts';

const bytes = (text: string): Uint8Array => Buffer.from(text);
const VALUE_BYTES = 1024 * 1024;
/** Enough for four segments of the log. */
const VALUES = 210;

function files(member: MemberProcess, folder: string, ending: string): string[] {
  const names = readdirSync(join(member.dataDir, 'member', folder));
  return names.filter((name) => name.endsWith(ending)).sort();
}

async function purged(kind: 'etcd' | 'etcd-ts'): Promise<void> {
  const flags = ['--snapshot-count=20', '--max-wals=2', '--max-snapshots=3'];
  const member = await MemberProcess.start({ kind, flags });
  const client = grpcClient(member.endpoint);
  const segments = (): string[] => files(member, 'wal', '.wal');
  const snapshots = (): string[] => files(member, 'snap', '.snap');
  try {
    // Both purge every 30 s, which on a busy machine happens during the puts too.
    const [allSegments, allSnapshots] = [new Set<string>(), new Set<string>()];
    const listFiles = (): string[][] => {
      const [wal, snap] = [segments(), snapshots()];
      for (const name of wal) allSegments.add(name);
      for (const name of snap) allSnapshots.add(name);
      return [wal, snap];
    };
    const values = Array.from({ length: VALUES }, () => randomBytes(16));
    for (const value of values) {
      await KV.put(client, value.subarray(0, 1), Buffer.concat([value, Buffer.alloc(VALUE_BYTES)]));
      listFiles();
    }
    const kept = await until(`${kind} purges its files`, () => {
      const [wal = [], snap = []] = listFiles();
      return wal.length <= 2 && snap.length <= 3 && [wal, snap];
    });
    assert.ok(allSegments.size > 3, `${kind}: ${[...allSegments].join()}`);
    assert.ok(allSnapshots.size > 5, `${kind}: ${[...allSnapshots].join()}`);
    assert.deepEqual(kept, [[...allSegments].slice(-2), [...allSnapshots].slice(-3)]);
    const revision = await KV.revision(client);
    await member.kill();
    await member.restart();
    const again = grpcClient(member.endpoint);
    assert.equal(await KV.revision(again), revision);
    assert.ok((await KV.put(again, bytes('more'), bytes('v'))) > revision);
    again.close();
  } finally {
    client.close();
    await member.dispose();
  }
}

// Both wait for most of a minute until files are purged: side by side.
describe('files: --snapshot-count, --max-wals, --max-snapshots', { concurrency: true }, () => {
  it('old WAL segments and snapshots are purged, and a restart loses no data', () =>
    purged('etcd-ts'));

  it('etcd purges the same way', { skip: liveSkipReason('etcd') }, () => purged('etcd'));
});

describe('files: --unsafe-no-fsync', () => {
  it('logs a warning, and kill -9 loses no acknowledged write', async () => {
    const member = await MemberProcess.start({ kind: 'etcd-ts', flags: ['--unsafe-no-fsync'] });
    const client = grpcClient(member.endpoint);
    try {
      assert.match(member.log, /"level":"warn".*--unsafe-no-fsync is set/);
      for (let n = 0; n < 50; n++) await KV.put(client, bytes(`k${n}`), bytes('v'));
      await member.kill();
      await member.restart();
      const again = grpcClient(member.endpoint);
      assert.equal((await KV.keys(again, bytes('k'))).length, 50);
      again.close();
    } finally {
      client.close();
      await member.dispose();
    }
  });
});
