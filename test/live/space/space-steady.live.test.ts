// run: long

/** A steady, compacted load runs within the quota that etcd needs for it, whatever the value size. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { describe, it } from 'node:test';
import { SeededRandom } from '../../sim/seeded-random.ts';
import { call, type Fields, grpcClient } from '../../support/clients/grpc-client.ts';
import { liveSkipReason, MemberProcess } from '../../support/processes.ts';

/** Sizes at which etcd's pages are fullest, so that its file is smallest. */
const VALUE_SIZES = (process.env['LIVE_VALUE_SIZES'] ?? '100,1950,8100,1000000')
  .split(',')
  .map(Number);
const LIVE_BYTES = 24_000_000;
const KEYS_MAX = 60_000;
const COMPACTIONS = 8;
/** The share of the keys that is updated between two compactions. */
const UPDATED_SHARE = 0.15;
/** The quota must exceed etcd's peak by this much for it to admit a request there. */
const REQUEST_BYTES = 1_100_000;

/** Returns the largest `dbSize`. Rejects if a write fails. */
async function peakSize(
  kind: 'etcd' | 'etcd-ts',
  valueBytes: number,
  quota: number,
): Promise<number> {
  const flags = [
    `--quota-backend-bytes=${quota}`,
    // `dbSize` of etcd-ts includes the open batch, which in 100 ms can reach a tenth of this database.
    '--backend-batch-interval=10ms',
    '--max-txn-ops=2000',
    '--unsafe-no-fsync',
  ];
  const member = await MemberProcess.start({ kind, flags });
  const client = grpcClient(member.endpoint);
  const keys = Math.min(KEYS_MAX, Math.ceil(LIVE_BYTES / valueBytes));
  const perTxn = Math.min(2000, Math.ceil(500_000 / valueBytes));
  const [value, random] = [randomBytes(valueBytes), new SeededRandom(1)];
  let [peak, revision] = [0, 0];
  const write = async (numbers: number[]): Promise<void> => {
    for (let at = 0; at < numbers.length; at += perTxn) {
      const success = numbers.slice(at, at + perTxn).map((number) => {
        return { requestPut: { key: Buffer.from(`/objects/${number}`), value } };
      });
      const { header } = await call(client, '/etcdserverpb.KV/Txn', { success });
      revision = Number((header as Fields)['revision']);
      const status = await call(client, '/etcdserverpb.Maintenance/Status', {});
      peak = Math.max(peak, Number(status['dbSize']));
    }
  };
  try {
    await write(Array.from({ length: keys }, (_, number) => number));
    for (let round = 0; round < COMPACTIONS; round++) {
      const previous = revision;
      const updated = Array.from({ length: UPDATED_SHARE * keys }, () => random.below(keys));
      await write([...new Set(updated)]);
      await call(client, '/etcdserverpb.KV/Compact', { revision: previous, physical: true });
    }
    return peak;
  } finally {
    client.close();
    await member.dispose();
  }
}

describe('a steady load', { skip: liveSkipReason('etcd') }, () => {
  for (const valueBytes of VALUE_SIZES) {
    it(`values of ${valueBytes} bytes -> no NOSPACE and at most a tenth more than etcd's dbSize`, async (t) => {
      const etcd = await peakSize('etcd', valueBytes, -1);
      const ours = await peakSize('etcd-ts', valueBytes, etcd + REQUEST_BYTES);
      t.diagnostic(`etcd ${etcd}, etcd-ts ${ours}`);
      assert.ok(ours < 1.1 * etcd, `etcd ${etcd}, etcd-ts ${ours}`);
    });
  }
});
