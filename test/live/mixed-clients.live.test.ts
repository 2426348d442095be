/**
 * Heavy, slow, stalled and impatient clients at once, drawn from a seed (`LIVE_SEED`), against a small
 * memory budget. Clients that read get no error, and no member takes more than its budget and 200 MiB.
 */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { SeededRandom } from '../sim/seeded-random.ts';
import { memoryMib } from '../support/bystander.ts';
import { type FlowCall, FlowClient, prefix } from '../support/flow-client.ts';
import type { Fields } from '../support/grpc-client.ts';
import { LiveCluster } from '../support/live-cluster.ts';
import { CONNECTION_THREADS, MemberProcess } from '../support/processes.ts';
import { until } from '../support/until.ts';

const SEED = Number(process.env['LIVE_SEED'] ?? 1);
/** A member starts one connection thread for each 256 MiB of its budget. */
const BUDGET_MIB = CONNECTION_THREADS > 0 ? 512 : 128;
/** The runtime takes 70 MiB, and dead buffers 70 to 110. */
const OVER_BUDGET_MIB_MAX = 200;
const VALUE = randomBytes(10_000);
/** 60 MB. */
const KEYS = 6000;
const LIST = prefix('/big/');
const CLIENTS = 16;
/** Writes wait for the txns that list. On a busy machine that takes more than the default 7 s. */
const PATIENT = '--election-timeout=15000';

const keyOf = (number: number): string => `/big/${String(number).padStart(5, '0')}`;

async function load(client: FlowClient): Promise<void> {
  for (let first = 0; first < KEYS; first += 100) {
    const success = Array.from({ length: 100 }, (_, at) => ({
      requestPut: { key: keyOf(first + at), value: VALUE },
    }));
    assert.equal(await client.call('KV/Txn', { success }), 'ok');
  }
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

describe(`mixed clients at a budget of ${BUDGET_MIB} MiB`, () => {
  let cluster: LiveCluster;
  let member: MemberProcess;
  let sampling: NodeJS.Timeout;
  let peakMib = 0;
  const clients: FlowClient[] = [];
  const connect = (): FlowClient =>
    clients[clients.push(new FlowClient(member.endpoint)) - 1] as FlowClient;
  const assertWithinBudget = (): void =>
    assert.ok(peakMib <= BUDGET_MIB + OVER_BUDGET_MIB_MAX, `a member took ${peakMib} MiB`);

  before(async () => {
    cluster = await LiveCluster.start(2, {
      flags: [`--memory-budget=${BUDGET_MIB}MiB`, PATIENT],
    });
    member = await cluster.leader();
    sampling = setInterval(
      () => (peakMib = Math.max(peakMib, ...cluster.members.map(memoryMib))),
      20,
    );
    await load(connect());
  });
  after(async () => {
    clearInterval(sampling);
    for (const client of clients) client.close();
    await cluster.dispose();
  });

  it(`FLOW-I1, I2, I7: seed ${SEED}`, async (t) => {
    const random = new SeededRandom(SEED + BUDGET_MIB);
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
    for (const writer = connect(); !isOver; await sleep(20))
      assert.equal(
        await writer.call('KV/Put', { key: keyOf(random.below(KEYS)), value: VALUE }),
        'ok',
      );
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
      if (VALUE.equals(value as Buffer)) counts[name]++;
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
      const metrics = await (await fetch(`http://${member.endpoint}/metrics`)).text();
      return metrics.includes('\netcd_ts_memory_spooled_bytes 0\n');
    });
  });
});

describe('FLOW-I8: after a peak', () => {
  it('the memory of an idle member is back within a minute', async (t) => {
    const member = await MemberProcess.start({ kind: 'etcd-ts' });
    const client = new FlowClient(member.endpoint);
    t.after(() => member.dispose().finally(() => client.close()));
    await load(client);
    const idleMib = memoryMib(member);
    const lists = Array.from({ length: 5 }, () =>
      client.open('KV/Range', LIST).stream.end().pause(),
    );
    await until('the responses are in memory', () => memoryMib(member) > idleMib + 200);
    for (const list of lists) list.close();
    await until(
      () => `${idleMib} MiB again, not ${memoryMib(member)}`,
      () => memoryMib(member) < idleMib + 20,
      60_000,
    );
  });
});
