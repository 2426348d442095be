/** Which exceptions a member survives, by where they are thrown (MEMBER-I8, MEMBER-I9). */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { InvariantError } from '../../../../src/base/assert.ts';
import { utf8Bytes } from '../../../../src/base/utf8.ts';
import {
  LeaseGrantRequest,
  LeaseGrantResponse,
  LeaseTimeToLiveRequest,
  MemberAddRequest,
  RangeResponse,
  WatchCreateRequest,
  WatchRequest,
} from '../../../../src/pb/index.ts';
import { SimMember } from '../../../sim/sim-member.ts';
import { answered, put, range, written } from '../../../support/server/requests.ts';

const BUG = new InvariantError('planted');
const LEASE = '/etcdserverpb.Lease';

function throwBug(): never {
  throw BUG;
}

async function started(): Promise<SimMember> {
  const sim = new SimMember(1);
  sim.containedErrors = [];
  await sim.start();
  await answered(
    sim,
    sim.unary(`${LEASE}/LeaseGrant`, LeaseGrantRequest, { ID: 7n, TTL: 60 }),
    LeaseGrantResponse,
  );
  return sim;
}

async function assertSurvived(sim: SimMember): Promise<void> {
  await written(sim, 'after', '1');
  assert.equal((await answered(sim, range(sim, 'after'), RangeResponse)).count, 1);
  assert.deepEqual([sim.containedErrors, sim.fatals], [[BUG], []]);
  sim.member.checkInvariants();
}

function watch(sim: SimMember, key: string) {
  const call = sim.bidi('/etcdserverpb.Watch/Watch');
  const createRequest = WatchCreateRequest.create({ key: utf8Bytes(key) });
  call.receive(WatchRequest.encode(WatchRequest.create({ createRequest })));
  return call;
}

describe('member: MEMBER-I8: a bug in code that raft or apply calls back', () => {
  const calls = {
    'a put': (sim: SimMember) => put(sim, 'a', '1'),
    'a linearizable read': (sim: SimMember) => range(sim, 'a'),
    'a TTL lookup': (sim: SimMember) =>
      sim.unary(`${LEASE}/LeaseTimeToLive`, LeaseTimeToLiveRequest, { ID: 8n, keys: true }),
    'a membership change': (sim: SimMember) =>
      sim.unary('/etcdserverpb.Cluster/MemberAdd', MemberAddRequest, {
        peerURLs: ['http://127.0.0.1:1'],
        isLearner: true,
      }),
  };
  for (const [name, send] of Object.entries(calls)) {
    it(`in the response to ${name} -> only that call fails, not those of the same turn`, async () => {
      const sim = await started();
      const before = put(sim, 'b', '1');
      // A pending entry keeps the TTL lookup from completing at once.
      await sim.until(() => sim.member.raft.committedIndex < sim.member.raft.lastIndex);
      const [failing, beside] = [send(sim), range(sim, 'b')];
      failing.reply = throwBug;
      await sim.until(() => [before, failing, beside].every(({ isOver }) => isOver));
      assert.deepEqual(
        [before.failure, failing.failure?.code, beside.failure],
        [undefined, 'Internal', undefined],
      );
      await assertSurvived(sim);
    });
  }

  it('in sending an event -> that stream fails and gets no later event; other watchers get theirs', async () => {
    const sim = await started();
    const [failing, beside] = [watch(sim, 'a'), watch(sim, 'a')];
    await sim.until(() => failing.sent.length + beside.sent.length === 2);
    failing.onError = (error) => sim.member.contain('request', error);
    Object.assign(failing.sent, { push: throwBug });
    await written(sim, 'a', '1');
    await written(sim, 'a', '2');
    assert.equal(failing.failure?.code, 'Internal');
    assert.deepEqual([failing.sent.length, beside.sent.length], [1, 3]);
    assert.equal(sim.member.hub.counts().watchers, 1);
    await assertSurvived(sim);
  });

  it("in a feature's observer -> the entry is applied", async () => {
    const sim = await started();
    let entries = 0;
    sim.member.events.entryApplied.observe(() => (entries++ === 0 ? throwBug() : undefined));
    await written(sim, 'a', '1');
    await assertSurvived(sim);
  });
});

describe('member: MEMBER-I9: an exception in the replicated state is fatal, whatever its type', () => {
  const error = new TypeError('planted');
  const fail = (): never => {
    throw error;
  };
  const cases: Record<string, (sim: SimMember) => unknown> = {
    'a range': (sim) => {
      sim.member.store.ranges.read = fail;
      range(sim, 'a', { rangeEnd: utf8Bytes('z') });
    },
    'a range that has waited for the disk': (sim) => {
      sim.member.store.ranges.read = async () => fail();
      range(sim, 'a', { rangeEnd: utf8Bytes('z') });
    },
    'a defragmentation': (sim) => {
      sim.backend.compact = fail;
      sim.member.defragment().catch(() => undefined);
    },
    'a lease renewal': (sim) => {
      sim.member.lessor.extend = fail;
      sim.member.leases.renewAsLeader(7n, () => undefined);
    },
    "a listener of the member's own": (sim) => {
      sim.member.events.entryApplied.on(fail);
      put(sim, 'a', '1');
    },
  };
  for (const [name, plant] of Object.entries(cases)) {
    it(name, async () => {
      const sim = await started();
      plant(sim);
      await sim.until(() => sim.fatals.length > 0);
      await sim.pass(1000);
      assert.deepEqual([sim.fatals.length, sim.containedErrors], [1, []]);
      assert.match(String(sim.fatals[0]), /planted/);
    });
  }
});
