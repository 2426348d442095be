import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { fromLatin1, latin1 } from '../../../../../src/base/bytes.ts';
import { TreeImport } from '../../../../../src/features/v2/tree-import.ts';
import { MemberEvents } from '../../../../../src/member/runtime/member-events.ts';
import { V2Protection } from '../../../../../src/member/runtime/state/v2-protection.ts';
import * as pb from '../../../../../src/pb/index.ts';
import {
  AUTH_ENABLED_KEY,
  AUTH_ROOT_KEY,
  INDEX_KEY,
  ROW_PREFIX,
} from '../../../../../src/v2/index.ts';
import { SimMember } from '../../../../sim/sim-member.ts';
import { usersMember } from '../../../../support/core/auth/sim-users.ts';
import { RecordingLogger } from '../../../../support/fakes/recording-logger.ts';
import { ProxyBench } from '../../../../support/proxy/proxy-bench.ts';
import { answered, put, range } from '../../../../support/server/requests.ts';
import { v2AuthRow, writeRows } from '../../../../support/v2/member-rows.ts';

const SECRET = { key: `${ROW_PREFIX}node/1/db-password`, value: fromLatin1('hunter2') };
const EVERYTHING = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) };

async function started(): Promise<SimMember> {
  const sim = new SimMember(1);
  await sim.start();
  await writeRows(sim, { put: [v2AuthRow(false), SECRET] });
  return sim;
}

const setAuth = (sim: SimMember, isEnabled: boolean) =>
  writeRows(sim, { put: [v2AuthRow(isEnabled)] });

async function seesSecret(sim: SimMember): Promise<boolean> {
  return (await answered(sim, range(sim, SECRET.key), pb.RangeResponse)).count > 0;
}

function watchAll(sim: SimMember): () => Promise<string> {
  const stream = sim.bidi('/etcdserverpb.Watch/Watch');
  const createRequest = pb.WatchCreateRequest.create(EVERYTHING);
  stream.receive(pb.WatchRequest.encode(pb.WatchRequest.create({ createRequest })));
  return async () => {
    await sim.pass(100);
    return stream.take().map(latin1).join();
  };
}

async function streamed<Request>(
  sim: SimMember,
  path: string,
  codec: pb.MessageCodec<Request>,
  request: Partial<Request>,
) {
  const call = sim.serverStream(path, codec, codec.create(request));
  await sim.until(() => call.isOver);
  return call;
}

describe('API-I24: v2 auth protects its keys from v3 clients', () => {
  it('they are hidden exactly while it is enabled, also after a restart', async () => {
    const sim = await started();
    const events = watchAll(sim);
    for (const isEnabled of [false, true, false, true]) {
      await setAuth(sim, isEnabled);
      await writeRows(sim, { put: [SECRET] });
      assert.equal(await seesSecret(sim), !isEnabled);
      assert.equal((await events()).includes('hunter2'), !isEnabled);
    }
    await sim.stop();
    await sim.start();
    assert.equal(await seesSecret(sim), false);
  });

  it('a member without the v2 API rejects writes to them, and a snapshot with its remedy', async () => {
    const sim = await started();
    await setAuth(sim, true);
    const all = pb.DeleteRangeRequest.create({ ...EVERYTHING, prevKv: true });
    for (const call of [
      put(sim, AUTH_ENABLED_KEY, ''),
      sim.unary('/etcdserverpb.KV/DeleteRange', pb.DeleteRangeRequest, all),
    ]) {
      await sim.until(() => call.isOver);
      assert.match(call.failure?.message ?? '', /reserved for the v2 API/);
    }
    const snapshot = () =>
      streamed(sim, '/etcdserverpb.Maintenance/Snapshot', pb.SnapshotRequest, {});
    const denied = await snapshot();
    assert.match(denied.failure?.message ?? '', /enable v3 auth.*--backup-url/);
    assert.deepEqual(denied.sent, []);
    await setAuth(sim, false);
    assert.equal((await snapshot()).failure, undefined);
  });

  it('usage has their sum, and neither names nor sizes of single keys', async () => {
    const sim = await started();
    const usage = async (prefix: string) => {
      const request = { prefix: fromLatin1(prefix) };
      const call = await streamed(
        sim,
        pb.SpaceService.methods.Usage.path,
        pb.UsageRequest,
        request,
      );
      return pb.UsageResponse.decode(call.sent.at(-1) ?? assert.fail()).report ?? assert.fail();
    };
    await setAuth(sim, true);
    await writeRows(sim, { put: [SECRET] });
    const { rows, mostHistory } = await usage('');
    assert.equal(rows[0]?.keys, 2);
    for (const { name } of [...rows, ...mostHistory])
      assert.ok(ROW_PREFIX.startsWith(latin1(name)));
    assert.equal((await usage(SECRET.key)).rows[0]?.liveBytes, 0);
  });

  it('with v3 auth, only the role root finds them', async () => {
    const users = await usersMember();
    const { sim } = users;
    const perm = { permType: pb.PermissionType.READ, ...EVERYTHING };
    await users
      .as('root')
      .send('Auth/RoleGrantPermission', pb.AuthRoleGrantPermissionRequest, { name: 'r', perm });
    const watches = ['root', 'u'].map((name) => watchAll(users.as(name).sim));
    await setAuth(sim, true);
    await writeRows(sim, { put: [SECRET] });
    for (const [at, name] of ['root', 'u'].entries()) {
      assert.equal(await seesSecret(users.as(name).sim), name === 'root');
      assert.equal((await watches[at]?.())?.includes('hunter2'), name === 'root');
    }
    assert.equal(sim.member.v2Protection.forbidsSnapshots, false);
  });

  it('an invalid row counts as enabled, unless v2 has no root user', async () => {
    const sim = await started();
    const invalid = { key: AUTH_ENABLED_KEY, value: fromLatin1('false') };
    await writeRows(sim, { put: [invalid] });
    assert.equal(await seesSecret(sim), true);
    await writeRows(sim, { put: [{ ...SECRET, key: AUTH_ROOT_KEY }, invalid] });
    assert.equal(await seesSecret(sim), false);
  });

  it('a v3 root may write single keys, but not delete a range of them', async () => {
    const users = await usersMember();
    const perm = { permType: pb.PermissionType.READWRITE, ...EVERYTHING };
    await users
      .as('root')
      .send('Auth/RoleGrantPermission', pb.AuthRoleGrantPermissionRequest, { name: 'r', perm });
    await setAuth(users.sim, true);
    const all = pb.RequestOp.create({
      requestDeleteRange: pb.DeleteRangeRequest.create(EVERYTHING),
    });
    const root = users.as('root').sim;
    const calls = [
      put(root, SECRET.key, ''),
      put(users.as('u').sim, SECRET.key, ''),
      root.unary('/etcdserverpb.KV/Txn', pb.TxnRequest, pb.TxnRequest.create({ success: [all] })),
    ];
    await users.sim.until(() => calls.every(({ isOver }) => isOver));
    assert.deepEqual(
      calls.map(({ failure }) => /denied|reserved/.exec(failure?.message ?? '')?.[0] ?? failure),
      [undefined, 'denied', 'reserved'],
    );
  });

  it('the row is not in memory -> they are hidden until it is read', async () => {
    const { member } = await started();
    const { browser, currentRevision } = member.store;
    const valuesAt: typeof member.store.valuesAt = async (keys) => member.store.valuesAt(keys);
    const store = { browser, currentRevision, valuesAt };
    const source = { store, auth: member.auth, events: new MemberEvents(), fatal: assert.ifError };
    const states: boolean[] = [];
    const protection: V2Protection = new V2Protection(source, () =>
      states.push(protection.isActive),
    );
    protection.load();
    await new Promise(setImmediate);
    assert.deepEqual(states, [true, false]);
  });

  it("an import of etcd's protected store shows a v3 watcher no value", async () => {
    const sim = new SimMember(1);
    await sim.start();
    const events = watchAll(sim);
    const rows = [SECRET, v2AuthRow(true), { key: INDEX_KEY, value: fromLatin1('9') }];
    const logger = new RecordingLogger();
    const ports = {
      member: sim.member,
      scheduler: sim.scheduler,
      logger,
      settled: () => undefined,
    };
    await sim.settled(new Promise<void>((done) => new TreeImport(rows, ports).run(done)));
    assert.doesNotMatch(await events(), /hunter2/);
  });

  it("PROXY-I5 the proxy's caches do not serve them afterwards", async () => {
    const sim = await started();
    const bench = ProxyBench.before(sim);
    const leasing = bench.another({ leasingPrefix: 'own/' });
    leasing.start();
    await sim.pass(100);
    const { Range } = pb.KVService.methods;
    const counts = async () => [
      (await bench.call(Range, { ...EVERYTHING, serializable: true })).count,
      (await bench.call(Range, { key: fromLatin1(SECRET.key) }, {}, leasing)).count,
    ];
    assert.deepEqual(await counts(), [2, 1]);
    await setAuth(sim, true);
    assert.deepEqual(await counts(), [0, 0]);
  });
});
