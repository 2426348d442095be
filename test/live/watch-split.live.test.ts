/** The one known difference in how catch-up splits events into responses: etcd-ts bounds their bytes. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { WatchResponse } from '../../src/pb/index.ts';
import { call, encodeRequest, grpcClient, openStream } from '../support/grpc-client.ts';
import { liveSkipReason, MemberProcess } from '../support/processes.ts';
import { until } from '../support/until.ts';

const WATCH = '/etcdserverpb.Watch/Watch';
const RANGE = { key: 'big/', rangeEnd: 'big0' };
const value = 'x'.repeat(400_000);

/** The encoded events of each response, for six revisions of three events. */
async function catchUp(kind: 'etcd' | 'etcd-ts'): Promise<Uint8Array[][]> {
  const member = await MemberProcess.start({ kind });
  const client = grpcClient(member.endpoint);
  try {
    const success = [0, 1, 2].map((at) => ({ requestPut: { key: `big/${at}`, value } }));
    for (const method of ['Txn', 'Txn', 'DeleteRange', 'Txn', 'Txn', 'DeleteRange'])
      await call(client, `/etcdserverpb.KV/${method}`, method === 'Txn' ? { success } : RANGE);
    const responses: Uint8Array[][] = [];
    const stream = openStream(client, WATCH).on('error', () => undefined);
    stream.on('data', (bytes: Uint8Array) => responses.push(WatchResponse.decode(bytes).events));
    stream.write(
      encodeRequest(WATCH, { createRequest: { ...RANGE, startRevision: 2, prevKv: true } }),
    );
    await until('all events have arrived', () => responses.flat().length === 18);
    stream.cancel();
    return responses.slice(1);
  } finally {
    client.close();
    await member.dispose();
  }
}

it('a catch-up of over 8 MiB has the same events as in etcd, split between two revisions', {
  skip: liveSkipReason('etcd'),
}, async () => {
  const [etcd, own] = [await catchUp('etcd'), await catchUp('etcd-ts')];
  assert.deepEqual(
    [etcd, own].map((all) => all.map(({ length }) => length)),
    [[18], [15, 3]],
  );
  assert.ok(Buffer.concat(own.flat()).equals(Buffer.concat(etcd.flat())));
});
