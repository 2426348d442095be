/**
 * Interrupts a compaction repeatedly with SIGKILL. The final KV hash equals that of an etcd that
 * ran the same operations. `ROWS=1000000` makes the compaction long.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  call,
  type Fields,
  type GrpcClient,
  grpcClient,
} from '../../support/clients/grpc-client.ts';
import {
  freePort,
  liveSkipReason,
  type MemberOptions,
  MemberProcess,
} from '../../support/processes.ts';
import { until } from '../../support/until.ts';

const ROWS = Number(process.env['ROWS'] ?? 30_000);
const KEYS = 2000;
const TXN_KEYS = 100;
const KILLS = 3;
/** With a pause after every 1000 rows, the compaction takes far longer than all kills together. */
const SLOW = ['--compaction-sleep-interval=500ms'];
const REMOVED_ROWS = 'etcd_debugging_mvcc_db_compaction_keys_total';
const COMMITS = 'etcd_disk_backend_commit_duration_seconds_count';
const BATCHES = 'etcd_debugging_mvcc_db_compaction_pause_duration_milliseconds_count';

/** Puts to all keys in turn, and now and then the deletion of some. */
async function feed(client: GrpcClient): Promise<void> {
  for (let at = 0; at < ROWS / TXN_KEYS; at++) {
    const success = Array.from({ length: TXN_KEYS }, (_, i): Fields => {
      const number = (at * TXN_KEYS + i) % KEYS;
      const key = Buffer.from(`key-${number}`);
      return at % 7 === 6 && i < 10
        ? { requestDeleteRange: { key } }
        : { requestPut: { key, value: Buffer.from(`value ${at}`) } };
    });
    await call(client, '/etcdserverpb.KV/Txn', { success });
  }
}

async function hashOf(client: GrpcClient): Promise<unknown> {
  const { hash, compactRevision, header } = await call(
    client,
    '/etcdserverpb.Maintenance/HashKV',
    {},
  );
  return { hash, compactRevision, revision: (header as Fields)['revision'] };
}

async function metric(member: MemberProcess, name: string): Promise<number> {
  const page = await (await fetch(`http://${member.endpoint}/metrics`)).text();
  return Number(new RegExp(`^${name} (\\d+)`, 'm').exec(page)?.[1]);
}

/**
 * Feeds a member, compacts it, and returns its hash when that is done. `interrupt` runs during the
 * compaction, and resolves to the process that finishes it.
 */
async function compactAndHash(
  options: MemberOptions,
  interrupt?: (member: MemberProcess) => Promise<MemberProcess>,
): Promise<unknown> {
  let member = await MemberProcess.start(options);
  const client = grpcClient(member.endpoint);
  try {
    await feed(client);
    const revision = 1 + ROWS / TXN_KEYS;
    await call(client, '/etcdserverpb.KV/Compact', { revision: revision - 3 });
    member = (await interrupt?.(member)) ?? member;
    await call(client, '/etcdserverpb.KV/Compact', { revision: revision - 2, physical: true });
    return await hashOf(client);
  } finally {
    client.close();
    await member.dispose();
  }
}

describe('compaction: killed', { skip: liveSkipReason('etcd') }, () => {
  it('SIGKILL in the middle, three times -> resumes each time, and the hash is etcd’s', async (t) => {
    const ports = { clientPort: await freePort(), peerPort: await freePort() };
    const ours = await compactAndHash({ kind: 'etcd-ts', ...ports, flags: SLOW }, async (slow) => {
      for (let kill = 0; kill < KILLS; kill++) {
        if (kill > 0) await slow.restart();
        await until('the compaction runs', async () => (await metric(slow, BATCHES)) >= 2);
        // Lets the backend commit some of the removals.
        const commits = await metric(slow, COMMITS);
        await until('a commit', async () => (await metric(slow, COMMITS)) > commits);
        await slow.kill();
      }
      const fast = await MemberProcess.start({ kind: 'etcd-ts', ...ports, folder: slow.folder });
      t.after(() => fast.kill());
      const removed = await until('the compaction finishes', () => metric(fast, REMOVED_ROWS));
      assert.ok(removed < (ROWS - KEYS) * 0.95, `${removed} rows were left to remove`);
      return fast;
    });
    assert.deepEqual(ours, await compactAndHash({ kind: 'etcd' }));
  });
});
