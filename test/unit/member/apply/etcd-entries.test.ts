/** Entries that etcd 3.5 and 3.6 commit, although a client could not send them to etcd-ts. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Bucket } from '../../../../src/base/ports/backend.ts';
import { decodeEntry } from '../../../../src/member/apply/entry-data.ts';
import { predictReads } from '../../../../src/member/apply/predict-reads.ts';
import { allRows } from '../../../../src/member/cluster/stored-membership.ts';
import { entryTexts } from '../../../../src/member/runtime/node/slow-applies.ts';
import { Writer } from '../../../../src/pb/index.ts';
import { SimMember } from '../../../sim/sim-member.ts';

/** Fields of InternalRaftRequest. */
const [PUT, TXN, HEADER, ENABLE, USER_ADD, GRANT, ROLE_ADD] = [4, 6, 100, 1000, 1100, 1104, 1200];

/** A length-delimited field. The characters of a string are bytes. */
function field(number: number, ...parts: (string | Uint8Array)[]): Buffer {
  const writer = new Writer();
  const bytes = parts.map((part) =>
    typeof part === 'string' ? Buffer.from(part, 'latin1') : part,
  );
  writer.bytes(Buffer.concat(bytes));
  writer.tag((number << 3) | 2);
  return Buffer.from(writer.finish());
}

/** A chain of txns whose compares fail, with a put at its end. */
function elseIfChain(depth: number): Uint8Array {
  const writer = new Writer();
  writer.bytes(field(1, 'key'));
  writer.tag(0x12);
  for (let level = 0; level < depth; level++) {
    writer.delimit(0);
    writer.tag(0x1a);
    writer.bytes(Buffer.concat([Uint8Array.of(8, 1), field(3, 'missing')]));
    writer.tag(0x0a);
    if (level === depth - 1) break;
    writer.delimit(0);
    writer.tag(0x22);
  }
  return writer.finish();
}

async function start() {
  const sim = new SimMember(1);
  await sim.start();
  const apply = async (request: Uint8Array, user = ''): Promise<void> => {
    const { raft, auth } = sim.member;
    const before = raft.appliedIndex;
    const header = field(HEADER, field(2, user), Uint8Array.of(0x18, auth.revision));
    sim.appendEntry(Buffer.concat([header, request]));
    await sim.until(() => raft.appliedIndex > before || sim.fatals.length > 0);
    assert.deepEqual(sim.fatals, []);
  };
  const enableAuth = async (): Promise<void> => {
    await apply(field(USER_ADD, field(1, 'root')));
    await apply(field(GRANT, field(1, 'root'), field(2, 'root')));
    await apply(field(ENABLE));
  };
  return { sim, apply, enableAuth };
}

it('APPLY-I12: a txn of 20,000 levels is checked, applied, logged and replayed', async () => {
  const { sim, apply, enableAuth } = await start();
  await enableAuth();
  const data = field(TXN, elseIfChain(20_000));
  await apply(data, 'root');
  assert.equal(sim.member.store.keyCount, 1);
  const entry = { type: 0, index: 1, term: 1, data };
  assert.equal([...predictReads([entry], sim.member.lessor, () => false)].length, 1);
  const logged = decodeEntry(data) ?? assert.fail();
  assert.match(entryTexts(logged, { response: undefined }).request, /request_txn:<.*\.\.\.>$/);
  const steps = sim.member.store.txn(logged.kind === 'txn' ? logged.request : assert.fail(), false);
  let step = steps.next();
  while (step.done !== true) step = steps.next();
  assert.match(entryTexts(logged, { response: step.value as never }).response, /^size:\d+$/);
  sim.crash('kill');
  await sim.start();
  assert.equal(sim.member.store.keyCount, 1);
});

for (const [name, hex] of Object.entries({
  '20,000 nested groups': '7b'.repeat(20_000) + '7c'.repeat(20_000),
  'a group that has field 0, and ends with another number': '7b000174',
  'a varint of 70 bits': `78${'ff'.repeat(9)}7f`,
  'a tag of 36 bits': 'f8808080800101',
}))
  it(`APPLY-I12: a put whose unknown field is ${name} is applied`, async () => {
    const { sim, apply } = await start();
    await apply(field(PUT, field(1, 'key'), Buffer.from(hex, 'hex')));
    assert.equal(sim.member.store.keyCount, 1);
  });

it('APPLY-I12: the password of a user without a password is ignored', async () => {
  const { sim, apply } = await start();
  await apply(field(USER_ADD, field(1, 'u'), field(2, 'unhashed'), field(3, Uint8Array.of(8, 1))));
  assert.deepEqual(sim.member.auth.users(), ['u']);
});

it('APPLY-I12: names that are not UTF-8 stay distinct, and keep their bytes', async () => {
  const { sim, apply, enableAuth } = await start();
  // The last is the first in UTF-8.
  const names = ['\xe9', '\xff', '\xc3\xa9'];
  for (const name of names) {
    await apply(field(USER_ADD, field(1, name)));
    await apply(field(ROLE_ADD, field(1, name)));
    await apply(field(GRANT, field(1, '\xe9'), field(2, name)));
  }
  await apply(field(GRANT, field(1, '\xff'), field(2, 'root')));
  await enableAuth();
  await sim.stop();
  await sim.start();
  for (const name of names) await apply(field(PUT, field(1, name)), name);
  assert.equal(sim.member.store.keyCount, 1);
  const rows = await allRows(sim.backend, Bucket.authUsers);
  const row = rows.find(({ key }) => key[0] === 0xe9) ?? assert.fail();
  const roles = names.toSorted().map((name) => field(3, name));
  assert.deepEqual(Buffer.from(row.value), Buffer.concat([field(1, '\xe9'), ...roles, field(4)]));
});
