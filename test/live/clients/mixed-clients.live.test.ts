// run: long, with and without threads

/**
 * A random mix (`LIVE_SEED`) of heavy, slow, stalled and cancelling clients, against a small memory
 * budget or a container limit. Clients that keep reading get no error, and no member exceeds its
 * budget plus 100 MiB, or its limit.
 */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { SeededRandom } from '../../sim/seeded-random.ts';
import { memoryMib } from '../../support/clients/bystander.ts';
import { type FlowCall, FlowClient, prefix } from '../../support/clients/flow-client.ts';
import type { Fields } from '../../support/clients/grpc-client.ts';
import { withMemoryLimit } from '../../support/faults/simulated-cgroup.ts';
import { LiveCluster } from '../../support/live-cluster.ts';
import { MemberProcess } from '../../support/processes.ts';
import { PATIENT } from '../../support/stable-leader.ts';
import { until } from '../../support/until.ts';

const SEED = Number(process.env['LIVE_SEED'] ?? 1);
const OVER_BUDGET_MIB_MAX = 100;
const VALUES = randomBytes(1_400_000);
const KEYS = 6000;
const LIST = prefix('/big/');
const CLIENTS = 16;

const keyOf = (number: number): string => `/big/${String(number).padStart(5, '0')}`;

type ValueOf = (number: number) => Buffer;

/** 60 MB. */
const uniform: ValueOf = () => VALUES.subarray(0, 10_000);

/** 140 MB. The longest values follow many short ones, from which a reader cannot predict them. */
const skewed: ValueOf = (number) => {
  if (number >= 3000 && number < 3080) return VALUES;
  return VALUES.subarray(0, number < 3000 ? 100 : [100, 1000, 4000, 33_000][number % 4]);
};

const SETUPS = [
  ...[128, 512].map((mib) => ({
    name: `a budget of ${mib} MiB`,
    mib,
    mibMax: mib + OVER_BUDGET_MIB_MAX,
    valueOf: uniform,
    options: { flags: [`--memory-budget=${mib}MiB`] },
  })),
  ...[256, 512, 2048].map((mib) => ({
    name: `a hard limit of ${mib} MiB`,
    mib,
    mibMax: mib - 1,
    valueOf: skewed,
    options: { places: [withMemoryLimit(mib), withMemoryLimit(mib)] },
  })),
];

async function load(client: FlowClient, valueOf: ValueOf): Promise<void> {
  for (let next = 0; next < KEYS;) {
    const success: Fields[] = [];
    for (let bytes = 0; next < KEYS && success.length < 100; next++) {
      bytes += valueOf(next).length;
      if (bytes > VALUES.length) break;
      success.push({ requestPut: { key: keyOf(next), value: valueOf(next) } });
    }
    assert.equal(await client.call('KV/Txn', { success }), 'ok');
  }
}

async function metric({ endpoint }: MemberProcess, name: string): Promise<number> {
  const metrics = await (await fetch(`http://${endpoint}/metrics`)).text();
  return Number(new RegExp(`^${name} (.*)`, 'm').exec(metrics)?.[1]);
}

/** Reads a little every few milliseconds, for five seconds, and then at full speed. */
async function readSlowly({ stream, outcome }: FlowCall): Promise<string> {
  const pause = (): void => void stream.pause();
  stream.end().on('data', pause);
  for (let reads = 0; reads < 100; reads++) await sleep(50).then(() => stream.resume());
  stream.off('data', pause).resume();
  return outcome;
}

/** Each resolves to the outcome of a client that behaves well, or to undefined. */
const BEHAVIOURS: Record<
  string,
  (client: FlowClient, random: SeededRandom) => Promise<string | undefined>
> = {
  lists: (client) => client.call('KV/Range', LIST),
  'reads a page': (client, random) =>
    client.call('KV/Range', { ...LIST, key: keyOf(random.below(KEYS)), limit: 500 }),
  'lists in a write txn': (client) => {
    const success = [
      { requestPut: { key: 'marker' } },
      { requestRange: LIST },
      { requestRange: LIST },
    ];
    return client.call('KV/Txn', { success });
  },
  'lists slowly': (client) => readSlowly(client.open('KV/Range', LIST)),
  'reads a page slowly': (client) => readSlowly(client.open('KV/Range', { ...LIST, limit: 700 })),
  'stalls in a list': async (client) => void client.open('KV/Range', LIST).stream.end().pause(),
  'stalls in a watch': async (client) => {
    const createRequest = { ...LIST, startRevision: 2, prevKv: true };
    client.open('Watch/Watch', { createRequest }).stream.pause();
  },
  'gives up': async (client, random) => {
    for (let count = 0; count < 10; count++) void client.call('KV/Range', LIST);
    await sleep(random.below(300));
    client.close();
  },
};

for (const { name: setup, mib, mibMax, valueOf, options: given } of SETUPS) {
  describe(`mixed clients at ${setup}`, () => {
    let cluster: LiveCluster;
    let member: MemberProcess;
    let sampling: NodeJS.Timeout;
    let peakMib = 0;
    const clients: FlowClient[] = [];
    const connect = (): FlowClient =>
      clients[clients.push(new FlowClient(member.endpoint)) - 1] as FlowClient;
    const assertWithinBudget = (): void =>
      assert.ok(peakMib <= mibMax, `a member took ${peakMib} MiB`);

    before(async () => {
      // The patient member would take a minute to campaign, so it is handed the leadership.
      cluster = await LiveCluster.start(2, { ...given, memberFlags: [[PATIENT]] });
      member = await cluster.leader();
      const patient = cluster.members[0] as MemberProcess;
      const targetID = (await cluster.status(patient)).id;
      assert.equal(await connect().call('Maintenance/MoveLeader', { targetID }), 'ok');
      member = patient;
      assert.equal(await metric(member, 'etcd_ts_memory_budget_bytes'), mib * 2 ** 20);
      sampling = setInterval(
        () => (peakMib = Math.max(peakMib, ...cluster.members.map(memoryMib))),
        20,
      );
      await load(connect(), valueOf);
    });
    after(async () => {
      clearInterval(sampling);
      for (const client of clients) client.close();
      await cluster.dispose();
    });

    it(`FLOW-I1, I2, I7: reads succeed and memory is bounded (seed ${SEED})`, async (t) => {
      const random = new SeededRandom(SEED + mib);
      const names = Object.keys(BEHAVIOURS);
      while (names.length < CLIENTS) names.push(random.pick(names));
      const outcomes = Promise.all(
        names.map(async (name) => {
          await sleep(random.below(3000));
          const outcome = await BEHAVIOURS[name]?.(connect(), random);
          assert.equal(outcome ?? 'ok', 'ok', `the client that ${name}`);
        }),
      );
      let isOver = false;
      const ended = outcomes.finally(() => (isOver = true));
      ended.catch(() => undefined);
      for (const writer = connect(); !isOver; await sleep(20)) {
        const number = random.below(KEYS);
        assert.equal(
          await writer.call('KV/Put', { key: keyOf(number), value: valueOf(number) }),
          'ok',
        );
      }
      await ended;
      t.diagnostic(`peak: ${peakMib} MiB`);
      assertWithinBudget();
    });

    it('FLOW-I7: one delete of everything, with prev_kv for its client and for watchers', async (t) => {
      const counts = { whole: 0, fragmented: 0, late: 0, deleted: 0 };
      const watch = (name: keyof typeof counts, options: Fields) =>
        new Promise((created) => {
          const createRequest = { ...LIST, prevKv: true, ...options };
          connect().open('Watch/Watch', { createRequest }, (response) => {
            created(undefined);
            for (const { prevKv } of response['events'] as Fields[]) count(name, prevKv as Fields);
          });
        });
      const count = (name: keyof typeof counts, { value }: Fields): void => {
        if (valueOf(counts[name]).equals(value as Buffer)) counts[name]++;
      };
      await Promise.all([watch('whole', {}), watch('fragmented', { fragment: true })]);
      let startRevision: unknown;
      await connect().call('KV/DeleteRange', { ...LIST, prevKv: true }, ({ header, prevKvs }) => {
        startRevision = (header as Fields)['revision'];
        for (const prevKv of prevKvs as Fields[]) count('deleted', prevKv);
      });
      await watch('late', { startRevision });
      await until(
        () => `all values, not ${JSON.stringify(counts)}`,
        () => Object.values(counts).every((values) => values === KEYS),
      );
      t.diagnostic(`peak: ${peakMib} MiB`);
      assertWithinBudget();
    });

    it('leaves no spool file behind', async () => {
      for (const client of clients) client.close();
      await until('the files are closed', async () => {
        return (await metric(member, 'etcd_ts_memory_spooled_bytes')) === 0;
      });
    });
  });
}

describe('FLOW-I9: skewed values at a hard limit of 256 MiB', () => {
  it('no kind of request reaches the limit', async (t) => {
    const member = await MemberProcess.start({
      kind: 'etcd-ts',
      flags: [PATIENT],
      place: withMemoryLimit(256),
    });
    const client = new FlowClient(member.endpoint);
    let peakMib = 0;
    const sampling = setInterval(() => (peakMib = Math.max(peakMib, memoryMib(member))), 10);
    t.after(() => clearInterval(sampling));
    t.after(() => member.dispose().finally(() => client.close()));
    await load(client, skewed);
    const revision = await metric(member, 'etcd_debugging_mvcc_current_revision');
    const long = Array.from({ length: 80 }, (_, at) => ({ key: keyOf(3000 + at) }));
    const calls: [method: string, ...concurrent: Fields[]][] = [
      ['KV/Range', ...long],
      ['KV/Range', { ...LIST, sortTarget: 'MOD', sortOrder: 'DESCEND' }],
      ['KV/RangeStream', LIST],
      ['KV/Txn', { success: long.map((requestRange) => ({ requestRange })) }],
      ['KV/Txn', { compare: [{ ...LIST, target: 'VALUE', result: 'NOT_EQUAL', value: 'a' }] }],
      ['KV/Txn', { success: long.map(({ key }) => ({ requestPut: { key, prevKv: true } })) }],
      ['KV/Range', { ...LIST, revision }],
      ['Maintenance/HashKV', {}],
      ['Maintenance/Hash', {}],
      ['Maintenance/Snapshot', {}],
      ['KV/Compact', { revision: revision + 1, physical: true }],
      ['Maintenance/Defragment', {}],
    ];
    const peaks = [peakMib];
    for (const [method, ...requests] of calls) {
      peakMib = memoryMib(member);
      const outcomes = await Promise.all(requests.map((request) => client.call(method, request)));
      assert.deepEqual(new Set(outcomes), new Set(['ok']), method);
      t.diagnostic(`peak of ${method}: ${peakMib} MiB`);
      peaks.push(peakMib);
    }
    assert.ok(Math.max(...peaks) < 256, `the member took ${peaks.join(', ')} MiB`);
  });
});

describe('FLOW-I8: after a peak', () => {
  it('an idle member releases the memory within a minute', async (t) => {
    const member = await MemberProcess.start({ kind: 'etcd-ts' });
    const client = new FlowClient(member.endpoint);
    t.after(() => member.dispose().finally(() => client.close()));
    await load(client, uniform);
    const idleMib = memoryMib(member);
    const lists = Array.from({ length: 60 }, () =>
      client
        .open('KV/Range', { ...LIST, limit: 500 })
        .stream.end()
        .pause(),
    );
    const buffered = () => metric(member, 'etcd_ts_memory_used_bytes{consumer="client_buffers"}');
    await until('the responses are in memory', async () => (await buffered()) > 200 * 2 ** 20);
    // They partly replace the garbage of the load.
    assert.ok(memoryMib(member) > idleMib + 100);
    for (const list of lists) list.close();
    await until(
      () => `${idleMib} MiB again, not ${memoryMib(member)}`,
      () => memoryMib(member) < idleMib + 20,
      60_000,
    );
  });
});
