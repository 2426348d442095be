import assert from 'node:assert/strict';
import { it } from 'node:test';
import { fromLatin1, latin1 } from '../../../../src/base/bytes.ts';
import { loggedWrites } from '../../../../src/features/activity/logged-writes.ts';
import * as pb from '../../../../src/pb/index.ts';

const { Put, Txn } = pb.KVService.methods;
const put = (key: string) =>
  pb.RequestOp.create({ requestPut: pb.PutRequest.create({ key: fromLatin1(key) }) });
const nested = (key: string) =>
  pb.RequestOp.create({ requestTxn: pb.TxnRequest.create({ failure: [put(key)] }) });

function keysOf(txn: Partial<pb.TxnRequest>, outcome: { succeeded?: boolean } = {}): string[] {
  const request = pb.messageText(pb.TxnRequest, pb.TxnRequest.create(txn));
  return loggedWrites({ call: Txn.path, request, ...outcome }).map(
    ({ key, isUncertain }) => latin1(key) + (isUncertain ? '?' : ''),
  );
}

it('a logged put gives its key back, with any bytes in it', () => {
  const key = Uint8Array.of(...Array(256).keys(), ...fromLatin1('" > key:"\\101...'));
  const fields = pb.PutRequest.create({ key, value: new Uint8Array(3), lease: -5n });
  const [write] = loggedWrites({ call: Put.path, request: pb.messageText(pb.PutRequest, fields) });
  assert.deepEqual([...(write?.key ?? [])], [...key]);
  assert.deepEqual([write?.valueSize, write?.lease, write?.isUncertain], [3, -5n, false]);
});

it('a logged txn gives the writes of the branch that ran, and marks those that may not have', () => {
  const both = { success: [put('a'), nested('n')], failure: [put('b')] };
  assert.deepEqual(keysOf(both, { succeeded: true }), ['a', 'n?']);
  assert.deepEqual(keysOf(both, { succeeded: false }), ['b']);
  assert.deepEqual(keysOf(both), ['a?', 'n?', 'b?']);
  assert.deepEqual(keysOf({ failure: [put('b')] }), ['b']);
  const truncated = { success: [put('a'), put('x'.repeat(5000))] };
  assert.deepEqual(keysOf(truncated, { succeeded: true }), ['a']);
  assert.deepEqual(keysOf(truncated), ['a?']);
});
