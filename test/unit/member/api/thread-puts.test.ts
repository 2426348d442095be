import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { fromLatin1 } from '../../../../src/base/bytes.ts';
import { type ServiceTable, SharedMessages } from '../../../../src/grpc/index.ts';
import {
  PUT_PATH,
  RANGE_PATH,
  unaryHandler,
} from '../../../../src/member/api/relayed/main-thread-methods.ts';
import { BUNDLE_PUTS_MAX } from '../../../../src/member/api/relayed/thread-puts.ts';
import { readLimits } from '../../../../src/member/config/limits-file.ts';
import {
  DeleteRangeRequest,
  DeleteRangeResponse,
  PutRequest,
  PutResponse,
  RangeRequest,
} from '../../../../src/pb/index.ts';
import { ROW_PREFIX } from '../../../../src/v2/index.ts';
import { SimMember } from '../../../sim/sim-member.ts';
import { type SimThreadPorts, SimThreads } from '../../../sim/sim-threads.ts';
import { usersMember } from '../../../support/core/auth/sim-users.ts';
import { joinedRelay } from '../../../support/faults/joined-relay.ts';
import { FakeUnaryCall } from '../../../support/server/fake-calls.ts';
import { simServices } from '../../../support/server/sim-services.ts';

function putOf(key: string, fields: Partial<PutRequest> = {}): Uint8Array {
  return PutRequest.encode(PutRequest.create({ key: fromLatin1(key), ...fields }));
}

function send(table: ServiceTable, bytes: Uint8Array, call = new FakeUnaryCall()): FakeUnaryCall {
  unaryHandler(table, PUT_PATH)(call, bytes);
  return call;
}

function withThread(sim: SimMember) {
  const { member, scheduler, random } = sim;
  const options = { enableV2: true };
  const { table: main, limits } = simServices({ member, scheduler, random }, options);
  const { table, requests } = new SimThreads(1, member, main, {
    time: scheduler,
    random,
    limits,
    options,
  });
  const waitFor = (calls: FakeUnaryCall[]) => sim.until(() => calls.every(({ isOver }) => isOver));
  return {
    sim,
    main,
    limits,
    table,
    waitFor,
    bundled: () => requests.counts.unary.get('unknown') ?? 0,
  };
}

async function started() {
  const sim = new SimMember(1);
  await sim.start();
  return withThread(sim);
}

describe('puts in a connection thread', () => {
  it('THREAD-I4: every kind of put -> the same responses and order as on the main thread', async () => {
    const play = async (way: 'main' | 'table') => {
      const member = await started();
      const calls = [
        putOf('a'),
        putOf('a', { lease: 5n }),
        putOf('b', { ignoreValue: true }),
        putOf('a', { ignoreValue: true }),
        putOf('a', { prevKv: true }),
        putOf(''),
        putOf('a', { ignoreLease: true, lease: 1n }),
        putOf(`${ROW_PREFIX}x`),
        putOf('a').subarray(0, 2),
        putOf('c', { value: new Uint8Array(40_000) }),
        putOf('c', { value: new Uint8Array(2_000_000) }),
        Uint8Array.of(...putOf('unknown field'), 0x78, 1),
      ].map((bytes) => send(member[way], bytes));
      calls.push(
        send(member[way], putOf('a'), new FakeUnaryCall({ 'client-api-version': '\xff' })),
      );
      await member.waitFor(calls);
      assert.equal(member.bundled(), way === 'main' ? 0 : 5);
      return calls.map(({ response, failure }) => [response, failure?.code, failure?.message]);
    };
    assert.deepEqual(await play('table'), await play('main'));
  });

  it('THREAD-I4: puts of several callers in one turn -> each is authorized as its own user', async () => {
    const users = await usersMember();
    const { table, waitFor, bundled } = withThread(users.sim);
    const by = (user: string) => new FakeUnaryCall({ token: users.token(user) });
    const certified = (clientCommonName: string) =>
      Object.assign(new FakeUnaryCall(), { clientCommonName });
    const calls = [
      by('root'),
      by('root'),
      by('u'),
      certified('root'),
      new FakeUnaryCall(),
      by('stranger'),
      by('u'),
    ].map((call) => send(table, putOf('x'), call));
    calls.push(send(table, putOf('u'), by('u')));
    await waitFor(calls);
    assert.deepEqual(
      calls.map(({ user = '-', failure }) => `${user} ${failure?.code ?? 'OK'}`),
      [
        'root OK',
        'root OK',
        'u PermissionDenied',
        'root OK',
        '- InvalidArgument',
        '- Unauthenticated',
        'u PermissionDenied',
        'u OK',
      ],
    );
    assert.equal(bundled(), 3);
  });

  it('over BUNDLE_PUTS_MAX puts, the first cancelled, then a delete -> applied in order', async () => {
    const { table, waitFor } = await started();
    const calls = Array.from({ length: 2 * BUNDLE_PUTS_MAX + 1 }, (_, at) =>
      send(table, putOf(`k${at}`)),
    );
    calls.shift()?.cancel();
    const last = new FakeUnaryCall();
    const all = DeleteRangeRequest.create({ key: fromLatin1('k'), rangeEnd: fromLatin1('l') });
    unaryHandler(table, '/etcdserverpb.KV/DeleteRange')(last, DeleteRangeRequest.encode(all));
    await waitFor([...calls, last]);
    assert.deepEqual(
      calls.map(({ response }) => response && PutResponse.decode(response).header?.revision),
      calls.map((_, at) => at + 3),
    );
    assert.equal(
      last.response && DeleteRangeResponse.decode(last.response).deleted,
      calls.length + 1,
    );
  });

  it("THREAD-I6: one connection's backlog delays neither a shared put bundle nor a ReadIndex", async () => {
    const { sim, main, waitFor } = await started();
    let costlyDone = 0;
    const time = Object.assign(Object.create(null) as SimThreadPorts['time'], {
      defer: (task: () => void) => sim.scheduler.defer(task),
      after: (_ms: number, task: () => void) => sim.scheduler.after(0, task),
      wallMs: () => 0,
      // Each costly call takes 10 ms of the main thread.
      monotonicMs: () => 10 * costlyDone,
    });
    const handler = (): void => {
      costlyDone++;
      // Otherwise the whole backlog would run before the WAL's next millisecond.
      sim.scheduler.skip(1);
    };
    const costly = { kind: 'unary', handler } as const;
    const services = new Map([...main, ['costly', costly]]);
    const { table } = new SimThreads(1, sim.member, services, {
      time,
      random: sim.random,
      limits: sim.limits,
    });
    const get = (call: FakeUnaryCall): FakeUnaryCall => {
      const request = RangeRequest.encode(RangeRequest.create({ key: fromLatin1('a') }));
      unaryHandler(table, RANGE_PATH)(call, request);
      return call;
    };
    await waitFor([get(new FakeUnaryCall())]);
    for (let at = 0; at < 2000; at++) unaryHandler(table, 'costly')(new FakeUnaryCall(), putOf(''));
    const quiet = () => Object.assign(new FakeUnaryCall(), { peer: 'quiet' });
    get(new FakeUnaryCall());
    send(table, putOf('a'));
    const calls = [get(quiet()), send(table, putOf('b'), quiet())];
    await waitFor(calls);
    assert.ok(calls.every(({ response }) => response !== undefined));
    assert.ok(costlyDone < 500, `${costlyDone} costly calls went first`);
  });

  it('over a rate limit, with a short deadline -> the rejection arrives before the deadline', async () => {
    const { sim, limits, main, waitFor } = await started();
    const { scheduler: time } = sim;
    const { table } = joinedRelay(main, {
      time,
      shared: new SharedMessages(4096),
      delay: (arrive) => time.defer(arrive),
      onHandlerError: assert.ifError,
    });
    limits.use(await readLimits(fromLatin1('limits: [{requests-per-second: 0.01}]')));
    await waitFor([send(table, putOf('a'))]);
    const startMs = time.monotonicMs();
    const call = send(table, putOf('a'), Object.assign(new FakeUnaryCall(), { timeoutMs: 200 }));
    await waitFor([call]);
    assert.equal(call.failure?.code, 'ResourceExhausted');
    assert.ok(time.monotonicMs() - startMs < 200);
  });

  it('backend quota exceeded -> the put is rejected, and nothing is written', async () => {
    const { sim, table, waitFor } = await started();
    sim.member.quota.bytes = 1;
    const call = send(table, putOf('a'));
    await waitFor([call]);
    assert.equal(call.failure?.message, 'etcdserver: mvcc: database space exceeded');
    assert.equal(sim.member.store.currentRevision, 1);
  });

  it('rate limits are enabled with a bundle in flight -> its puts stay bundled, applied once', async () => {
    const { sim, limits, table, waitFor, bundled } = await started();
    const rules = await readLimits(fromLatin1('limits: [{requests-per-second: 100}]'));
    const calls = [send(table, putOf('a')), send(table, putOf('b'))];
    limits.use(rules);
    await waitFor(calls);
    assert.deepEqual([bundled(), sim.member.store.currentRevision], [2, 3]);
  });
});
