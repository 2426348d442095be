import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { utf8Bytes } from '../../../../../src/base/utf8.ts';
import { ACCOUNTS_MAX } from '../../../../../src/member/api/limits/limit.ts';
import { DELAYED_REJECTIONS_MAX } from '../../../../../src/member/api/limits/rejections.ts';
import { unaryHandler } from '../../../../../src/member/api/relayed/main-thread-methods.ts';
import { readLimits } from '../../../../../src/member/config/limits-file.ts';
import {
  Compare,
  DeleteRangeRequest,
  KVService,
  LeaseService,
  LockService,
  type MethodDescriptor,
  PutRequest,
  RangeRequest,
  RequestOp,
  SortOrder,
  SortTarget,
  TxnRequest,
} from '../../../../../src/pb/index.ts';
import { SimMember } from '../../../../sim/sim-member.ts';
import { usersMember } from '../../../../support/core/auth/sim-users.ts';
import { FakeBidiCall, FakeUnaryCall } from '../../../../support/server/fake-calls.ts';
import { put, range, written } from '../../../../support/server/requests.ts';
import { rejections, usedOf, useRules } from '../../../../support/server/sim-limits.ts';
import { simServices } from '../../../../support/server/sim-services.ts';

const keys = (key: string, end = '') => ({
  key: utf8Bytes(key),
  rangeEnd: utf8Bytes(end),
  serializable: true,
});

/** A simulated member with twenty 1000-byte values under /a/, and one rate limit rule. */
async function limitedBy(rule: string) {
  const sim = new SimMember(1);
  await sim.start();
  for (let at = 0; at < 20; at++) await written(sim, `/a/${at}`, 'v'.repeat(1000));
  const { member, scheduler, random } = sim;
  const { table, limits } = simServices({ member, scheduler, random });
  limits.use(await readLimits(utf8Bytes(`limits: [{name: r, ${rule}}]`)));
  const send = <R>(
    { path, request }: MethodDescriptor<R, unknown>,
    fields: NoInfer<Partial<R>>,
    clientCommonName?: string,
  ) => {
    const call = Object.assign(new FakeUnaryCall(), { clientCommonName });
    unaryHandler(table, path)(call, request.encode(request.create(fields)));
    return call;
  };
  /** Sends `count` reads at once, and returns how many are served. */
  const served = (count: number, fields: Partial<RangeRequest>, name?: string) =>
    Array.from({ length: count }, () => send(KVService.methods.Range, fields, name)).filter(
      ({ response }) => response !== undefined,
    ).length;
  return { sim, limits, table, send, served };
}

describe('rate limits', () => {
  it('per-caller rule -> noisy callers are limited to the rate, quiet ones are unaffected', async () => {
    const { sim, served } = await limitedBy('common-name: "*", requests-per-second: 20');
    const sinceMs = sim.scheduler.monotonicMs();
    let noisy = 0;
    for (let step = 0; step < 50; step++) {
      await sim.pass(100);
      for (let at = 0; at < 10; at++) {
        noisy += served(8, keys('/a/1'), `noisy${at}`);
        assert.equal(served(1, keys('/a/1'), `quiet${at}`), 1);
      }
    }
    const allowed = 200 * (1 + (sim.scheduler.monotonicMs() - sinceMs) / 1000);
    assert.ok(noisy <= allowed && noisy > 0.95 * allowed, `${noisy} of ${allowed}`);
    assert.equal(served(50, keys('/a/1')), 50);
  });

  it('rejects puts and watches with an accurate retry delay, but never LeaseRevoke', async () => {
    const { sim, send, served, table, limits } = await limitedBy('requests-per-second: 0.25');
    assert.equal(served(1, keys('/a/1')), 1);
    const [rejected, revoke, watch] = [
      send(KVService.methods.Put, keys('k')),
      send(LeaseService.methods.LeaseRevoke, { ID: 1n }),
      new FakeBidiCall(),
    ];
    const method = table.get('/etcdserverpb.Watch/Watch');
    if (method?.kind === 'bidi') method.handler(watch);
    await sim.pass(3001);
    const failure = {
      code: 'ResourceExhausted',
      message: 'etcdserver: too many requests: r allows 0.25 requests a second; retry in 3001ms',
    };
    assert.deepEqual(
      [rejected.failure, watch.failure, revoke.failure?.code],
      [failure, failure, 'NotFound'],
    );
    assert.deepEqual([served(1, keys('/a/1')), rejections(limits)], [1, [2]]);
  });

  it('a prefix rule matches every request that reaches its keys, also in a nested txn', async () => {
    const { send, served, limits } = await limitedBy('prefix: /a/, requests-per-second: 1');
    assert.equal(served(2, keys('/a/1')), 1);
    for (const inside of [keys('/a/'), keys('\0', '\0'), keys('/', '/a/1'), keys('/a/9', '/b')])
      assert.equal(served(1, inside), 0);
    for (const outside of [keys('/a'), keys('/a0'), keys('/', '/a/0'), keys('/a0', '\0')])
      assert.equal(served(1, outside), 1);
    const requestTxn = TxnRequest.create({
      compare: [Compare.create(keys('other'))],
      failure: [RequestOp.create({ requestRange: RangeRequest.create(keys('/a/1')) })],
    });
    send(KVService.methods.Txn, { success: [RequestOp.create({ requestTxn })] });
    assert.deepEqual(rejections(limits), [6]);
  });

  it('a used-up prefix rule -> deletes and the permission checks of the proxy pass', async () => {
    const { send, served, limits } = await limitedBy('prefix: /a/, requests-per-second: 1');
    assert.equal(served(1, keys('/a/1')), 1);
    const read = (end = '') => [
      RequestOp.create({ requestRange: RangeRequest.create(keys('/a/1', end)) }),
    ];
    const guarded = {
      compare: [Compare.create(keys('/a/1'))],
      success: [RequestOp.create({ requestDeleteRange: DeleteRangeRequest.create(keys('/a/1')) })],
    };
    send(KVService.methods.DeleteRange, keys('/a/', '/a0'));
    send(KVService.methods.Txn, { ...guarded, failure: read() });
    send(KVService.methods.Txn, { failure: read('/a0') });
    assert.deepEqual(rejections(limits), [0]);
    send(KVService.methods.Txn, { ...guarded, failure: read('/a0') });
    assert.deepEqual(rejections(limits), [1]);
  });

  it('root -> limited only by a rule that names it', async () => {
    const { member, scheduler, random } = (await usersMember()).sim;
    const { table, limits } = simServices({ member, scheduler, random });
    const rules = [
      'user: "*"',
      'common-name: "*"',
      'prefix: /a/',
      'user: root',
      'common-name: root',
    ];
    const refusals = [];
    for (const [name, rule] of rules.entries()) {
      const file = `limits: [{name: r${name}, ${rule}, requests-per-second: 1}]`;
      limits.use(await readLimits(utf8Bytes(file)));
      for (let at = 0; at < 2; at++) {
        const call = Object.assign(new FakeUnaryCall(), { clientCommonName: 'root' });
        const request = RangeRequest.encode(RangeRequest.create(keys('/a/1')));
        unaryHandler(table, KVService.methods.Range.path)(call, request);
      }
      refusals.push(...rejections(limits));
    }
    assert.deepEqual(refusals, [0, 0, 0, 1, 1]);
  });

  it('response bytes are charged; range-keys charges scanned keys and limits only ranges', async () => {
    assert.equal((await limitedBy('bytes-per-second: 5kB')).served(20, keys('/a/1')), 5);
    for (const [more, count] of [
      [{}, 2],
      [{ limit: 4 }, 10],
      [{ limit: 4, sortOrder: SortOrder.DESCEND }, 10],
      [{ limit: 4, sortTarget: SortTarget.MOD, sortOrder: SortOrder.ASCEND }, 2],
      [{ countOnly: true }, 40],
    ] as const) {
      const { served } = await limitedBy('range-keys-per-second: 40');
      assert.deepEqual(
        [served(50, { ...keys('/a/', '/a0'), ...more }), served(5, keys('/a/1'))],
        [count, 5],
      );
    }
  });

  it('LIMIT-I4 a prefix rule is charged only for its own keys of a wider range', async () => {
    const { sim, served, limits } = await limitedBy('bytes-per-second: 1');
    await useRules(limits);
    for (const key of ['/0', '/b/1', '/b/2']) await written(sim, key, 'v'.repeat(100));
    const all = keys('/', '0');
    for (const [range, rows] of [
      [all, 2],
      [{ ...all, limit: 21 }, 0],
      [{ ...all, limit: 22 }, 1],
      [{ ...all, limit: 1, sortOrder: SortOrder.DESCEND }, 1],
      [{ ...all, countOnly: true }, 0],
    ] as const) {
      await useRules(
        limits,
        'prefix: /b/, bytes-per-second: 1k, range-keys-per-second: 1k, requests-per-second: 1k',
      );
      assert.equal(served(1, range), 1);
      const used = Object.values(usedOf(limits)).map((rate) => Math.round(10 * rate));
      assert.deepEqual(used, [Math.sign(rows), 131 * rows, rows], JSON.stringify(range));
    }
  });

  it('applies-to limits reads or writes alone; a txn is what it does; locks count under their names', async () => {
    const get = (end = '') =>
      RequestOp.create({ requestRange: RangeRequest.create(keys('/a/1', end)) });
    const write = RequestOp.create({ requestPut: PutRequest.create(keys('/a/1')) });
    for (const [side, expected] of [
      ['reads', [1, 0, 1, 0, 1, 0]],
      ['writes', [0, 1, 0, 1, 1, 1]],
    ] as const) {
      const { sim, send, limits } = await limitedBy('bytes-per-second: 1');
      const requests = [
        () => send(KVService.methods.Range, keys('/a/1')),
        () => send(KVService.methods.Put, keys('/a/1')),
        () => send(KVService.methods.Txn, { success: [get()] }),
        () => send(KVService.methods.Txn, { success: [write, get()] }),
        () => send(KVService.methods.Txn, { success: [write, get('/a/2')] }),
        () => send(LockService.methods.Lock, { name: utf8Bytes('/a') }),
      ];
      const rejected = [];
      for (const [at, request] of requests.entries()) {
        const rule = `{name: r${at}, prefix: /a/, requests-per-second: 1, applies-to: ${side}}`;
        limits.use(await readLimits(utf8Bytes(`limits: [${rule}]`)));
        request();
        request();
        rejected.push(...rejections(limits));
      }
      assert.deepEqual([rejected, sim.member.shared.limitsReads], [expected, side === 'reads']);
    }
  });

  it('large reads that arrive together -> each is admitted by the size of those before it', async () => {
    const { sim, send, limits } = await limitedBy('bytes-per-second: 100kB');
    for (let at = 0; at < 60; at++) await written(sim, `/b/${at}`, 'v'.repeat(1000));
    const list = () =>
      send(KVService.methods.Range, { ...keys('/b/', '/b0'), serializable: false });
    const calls = Array.from({ length: 20 }, () => list());
    await sim.until(() => calls.every(({ isOver }) => isOver));
    assert.deepEqual(rejections(limits), [18]);
    await sim.pass(2000);
    // These are never charged.
    for (let at = 0; at < 2; at++) list().cancel();
    await sim.pass(1100);
    list();
    assert.deepEqual(rejections(limits), [18]);
  });

  it('a large list at a compacted or future revision -> the next one is served', async () => {
    const { sim, send, served } = await limitedBy('bytes-per-second: 10kB');
    const revision = await written(sim, '/b/', 'v'.repeat(40_000));
    const compaction = send(KVService.methods.Compact, { revision });
    await sim.until(() => compaction.isOver);
    for (const missing of [revision - 1, revision + 1]) {
      const call = send(KVService.methods.Range, { ...keys('/b/', '/b0'), revision: missing });
      await sim.until(() => call.isOver);
      assert.equal(call.failure?.code, 'OutOfRange');
    }
    assert.equal(served(1, { ...keys('/b/', '/b0'), revision }), 1);
  });

  it('LIMIT-I2 a denied read of a large value -> no other request is rejected', async () => {
    const users = await usersMember();
    const { sim } = users;
    await written(users.as('root').sim, 'x', 'v'.repeat(40_000));
    await useRules(sim.limits, 'bytes-per-second: 10kB');
    assert.equal(await users.told(range(users.as('u').sim, 'x')), 'permission denied');
    assert.equal(await users.told(put(sim, 'u', '')), 'OK');
  });

  it('a list whose first values are its only large ones -> a put beside it is served', async () => {
    const { sim, send, limits } = await limitedBy('bytes-per-second: 100kB');
    for (let at = 0; at < 4; at++) await written(sim, `/a/!${at}`, 'v'.repeat(10_000));
    send(KVService.methods.Range, { ...keys('/a/', '/a0'), serializable: false });
    send(KVService.methods.Put, { key: utf8Bytes('/a/1') });
    assert.deepEqual(rejections(limits), [0]);
  });

  it('large rejected requests wait longer, and delay no other rule', async () => {
    const { sim, send, limits } = await limitedBy('requests-per-second: 1');
    await useRules(
      limits,
      'prefix: a, requests-per-second: 1',
      'prefix: b, requests-per-second: 1',
    );
    const putOf = (key: string, bytes: number) =>
      send(KVService.methods.Put, { key: utf8Bytes(key), value: new Uint8Array(bytes) });
    const large = Array.from({ length: 6 }, () => putOf('a', 1_000_000)).at(-1);
    const small = [putOf('b', 1), putOf('b', 1)].at(-1);
    await sim.pass(1000);
    assert.deepEqual([large?.isOver, small?.failure?.code], [false, 'ResourceExhausted']);
    await sim.pass(1500);
    assert.equal(large?.failure?.code, 'ResourceExhausted');
  });

  it('the ranges of a txn that writes are charged', async () => {
    const { sim, send, served } = await limitedBy('bytes-per-second: 5kB');
    const list = RequestOp.create({ requestRange: RangeRequest.create(keys('/a/', '/a0')) });
    const write = RequestOp.create({ requestPut: PutRequest.create(keys('k')) });
    const call = send(KVService.methods.Txn, { success: [write, list] });
    await sim.until(() => call.isOver);
    assert.equal(served(1, keys('k')), 0);
  });

  it('LIMIT-I3 mode: report counts what the rate would reject', async () => {
    const { served, limits } = await limitedBy('requests-per-second: 5, mode: report');
    assert.equal(served(20, keys('k')), 20);
    assert.deepEqual(
      limits.status().map(({ rejected, reported }) => [rejected, reported]),
      [[0, 15]],
    );
  });

  it('the numbers of token buckets and of delayed rejections are bounded', async () => {
    const { sim, send, served } = await limitedBy('common-name: "*", requests-per-second: 1');
    for (let at = 0; at <= ACCOUNTS_MAX; at++) served(1, keys('none'), String(at));
    assert.equal(served(DELAYED_REJECTIONS_MAX, keys('none'), '0'), 1);
    const [delayed, beyond] = [0, 1].map(() => send(KVService.methods.Range, keys('none'), '0'));
    await sim.until(() => beyond?.isOver === true);
    assert.equal(delayed?.isOver, false);
  });
});
