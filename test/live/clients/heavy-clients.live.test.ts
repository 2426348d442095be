// run: with and without threads

/**
 * Heavy, stalled and cancelling clients. Those that keep reading get the same results as in etcd.
 */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { connect } from 'node:net';
import { after, before, describe, it, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { STALL_MS } from '../../../src/member/api/range-reply.ts';
import { JOINED_MESSAGE_BYTES_MAX } from '../../../src/server/http/json/json-response.ts';
import { memoryMib } from '../../support/clients/bystander.ts';
import { type FlowCall, FlowClient, prefix } from '../../support/clients/flow-client.ts';
import type { Fields } from '../../support/clients/grpc-client.ts';
import { LiveCluster } from '../../support/live-cluster.ts';
import { MemberProcess } from '../../support/processes.ts';
import { PATIENT, STABLE_LEADER } from '../../support/stable-leader.ts';
import { until } from '../../support/until.ts';

/** The client buffers get half of it: 67 MB. */
const BUDGET = '--memory-budget=128MiB';
const VALUE = randomBytes(10_000);
const KEYS = 8000;
const LIST = prefix('/big/');
const ENHANCE_YOUR_CALM = 'reset 11';

function clientOf(t: TestContext, { endpoint }: MemberProcess): FlowClient {
  const client = new FlowClient(endpoint);
  t.after(() => client.close());
  return client;
}

/** Writes `keys` values of 10 kB, `batch` in each revision. */
async function load(client: FlowClient, start: string, keys: number, batch = 100): Promise<void> {
  for (let from = 0; from < keys; from += batch) {
    const success = Array.from({ length: Math.min(batch, keys - from) }, (_, at) => ({
      requestPut: { key: `${start}${String(from + at).padStart(6, '0')}`, value: VALUE },
    }));
    assert.equal(await client.call('KV/Txn', { success }), 'ok');
  }
}

/** Resolves when the watch is created. */
function watch(client: FlowClient, createRequest: Fields, onEvents = (_count: number) => {}) {
  return new Promise<FlowCall>((resolve) => {
    const call = client.open('Watch/Watch', { createRequest }, (response) => {
      resolve(call);
      onEvents((response['events'] as unknown[]).length);
    });
  });
}

async function metric({ endpoint }: MemberProcess, series: string): Promise<number> {
  const lines = (await (await fetch(`http://${endpoint}/metrics`)).text()).split('\n');
  return Number(lines.find((line) => line.startsWith(`${series} `))?.slice(series.length));
}

describe('heavy clients, with more data than the client buffers hold', () => {
  let member: MemberProcess;

  before(async () => {
    member = await MemberProcess.start({ kind: 'etcd-ts', flags: [BUDGET] });
    const client = new FlowClient(member.endpoint);
    // Three such revisions fill a watch response.
    await load(client, '/big/', KEYS, 96);
    client.close();
  });
  after(() => member.dispose());

  it('FLOW-I1: concurrent lists all complete, as do the puts on their connection', async (t) => {
    const client = clientOf(t, member);
    let isListing = true;
    const lists = Promise.all([1, 2, 3].map(() => client.call('KV/Range', LIST)));
    void lists.then(() => (isListing = false));
    do assert.equal(await client.call('KV/Put', { key: 'beside', value: VALUE }), 'ok');
    while (isListing);
    assert.deepEqual(await lists, ['ok', 'ok', 'ok']);
  });

  it('FLOW-I4: a paginated Range does not wait for one that fills the buffers', async (t) => {
    const { stream, outcome } = clientOf(t, member).open('KV/Range', LIST);
    await once(stream.end(), 'data');
    stream.pause();
    // Had the page waited for room, the list would have been reset to make it.
    assert.equal(await clientOf(t, member).call('KV/Range', { ...LIST, limit: 500 }), 'ok');
    stream.resume();
    assert.equal(await outcome, 'ok');
  });

  it('a client that reads a spooled Range slowly is not logged as a slow apply', async (t) => {
    const own = await MemberProcess.start({
      kind: 'etcd-ts',
      flags: [BUDGET, '--warning-apply-duration=1ms'],
    });
    t.after(() => own.dispose());
    const client = clientOf(t, own);
    await load(client, '/big/', 1500);
    const startMs = performance.now();
    const { stream, outcome } = client.open('KV/Range', LIST);
    await once(stream.end(), 'data');
    const readyMs = performance.now() - startMs;
    stream.pause();
    await sleep(readyMs + 2 * STALL_MS);
    stream.resume();
    assert.equal(await outcome, 'ok');
    const warning = /"took":"([\d.]+)(m?s)".*read-only range.*big/;
    await until('the list is logged', () => warning.test(own.log));
    const [, took, unit] = warning.exec(own.log) ?? [];
    assert.ok(Number(took) * (unit === 's' ? 1000 : 1) <= readyMs, `${took}${unit}`);
  });

  it('FLOW-I2: stalled watchers are reset, and new connections can still read', async (t) => {
    const stalled: FlowCall[] = [];
    // Each holds 1.8 MB of one response. Together that exceeds three quarters of the buffers.
    for (let count = 0; count < 34; count++) {
      const call = await watch(clientOf(t, member), { ...LIST, startRevision: 2 });
      call.stream.pause();
      stalled.push(call);
      // Watchers in the same pass would share its bytes.
      await sleep(100);
    }
    const pages = [1, 2, 3].map(() =>
      clientOf(t, member).call('KV/Range', { ...LIST, limit: 500 }),
    );
    assert.deepEqual(await Promise.all(pages), ['ok', 'ok', 'ok']);
    await until('a watcher is gone', async () => {
      return (await metric(member, 'etcd_debugging_mvcc_watcher_total')) < stalled.length;
    });
    for (const { stream } of stalled) stream.resume();
    assert.equal(await Promise.race(stalled.map(({ outcome }) => outcome)), ENHANCE_YOUR_CALM);
  });

  it('FLOW-I4: abandoned lists are not completed', async (t) => {
    const completed = 'etcd_server_range_duration_seconds_count{success="true"}';
    const held = 'etcd_ts_memory_used_bytes{consumer="ranges"}';
    const impatient = clientOf(t, member);
    const completedBefore = await metric(member, completed);
    for (let count = 0; count < 200; count++) void impatient.call('KV/Range', LIST);
    await until('the lists run', async () => (await metric(member, held)) > 0);
    impatient.close();
    await until('the lists are gone', async () => (await metric(member, held)) === 0);
    assert.ok((await metric(member, completed)) - completedBefore < 20);
  });

  it('FLOW-I5: 30,000 watch streams are cancelled together -> the connection stays', async (t) => {
    const client = clientOf(t, member);
    const calls: FlowCall[] = [];
    while (calls.length < 30_000) {
      calls.push(...(await Promise.all(Array.from({ length: 1000 }, () => watch(client, LIST)))));
    }
    for (const { stream } of calls) stream.close(8);
    assert.equal(await client.call('KV/Put', { key: 'after' }), 'ok');
    await until('the watchers are gone', async () => {
      return (await metric(member, 'etcd_debugging_mvcc_watcher_total')) === 0;
    });
    assert.equal(await client.call('KV/Put', { key: 'after' }), 'ok');
  });

  it('FLOW-I6: each JSON watch response is one HTTP chunk', async (t) => {
    const client = clientOf(t, member);
    const [host = '', port = ''] = member.endpoint.split(':');
    const socket = connect(Number(port), host).setEncoding('latin1');
    t.after(() => socket.destroy());
    let received = '';
    socket.on('data', (text: string) => (received += text));
    const body = JSON.stringify({
      create_request: { key: btoa('/json/'), range_end: btoa('/json0'), prev_kv: true },
    });
    socket.write(`POST /v3/watch HTTP/1.1\r\nHost: a\r\nContent-Length: ${body.length}\r\n\r\n`);
    socket.write(body);
    await once(socket, 'data');
    const joined = Math.floor(JOINED_MESSAGE_BYTES_MAX / VALUE.length) - 1;
    // A watcher that lags would get several revisions in one response.
    const arrived = (count: number) =>
      until(`${count} responses`, () => received.split('}\n\r\n').length > count);
    for (const [at, keys] of [joined, 100, 1].entries()) {
      await load(client, '/json/', keys);
      await arrived(at + 2);
    }
    assert.equal(await client.call('KV/DeleteRange', prefix('/json/')), 'ok');
    await arrived(5);

    const counts: number[] = [];
    for (let rest = received.slice(received.indexOf('\r\n\r\n') + 4); rest !== '';) {
      const start = rest.indexOf('\r\n') + 2;
      const end = start + Number.parseInt(rest, 16);
      counts.push(JSON.parse(rest.slice(start, end)).result.events?.length ?? 0);
      assert.equal(rest.slice(end, end + 2), '\r\n');
      rest = rest.slice(end + 2);
    }
    assert.deepEqual(counts, [0, joined, 100, 1, 100]);
  });

  it('FLOW-I1: one delete of all keys reaches watchers with fragment and prev_kv', async (t) => {
    const client = clientOf(t, member);
    const request = { ...LIST, prevKv: true, fragment: true };
    const events = { synced: 0, late: 0 };
    await watch(clientOf(t, member), request, (count) => (events.synced += count));
    let startRevision: unknown;
    await client.call('KV/DeleteRange', LIST, ({ header }) => {
      startRevision = (header as Fields)['revision'];
    });
    await watch(client, { ...request, startRevision }, (count) => (events.late += count));
    await until('all events arrive', () => events.synced === KEYS && events.late === KEYS);
  });
});

describe('a write txn with large ranges', () => {
  it('FLOW-I3: uses no memory on members other than the one that responds', async (t) => {
    // The follower spools these 200 MB in a second, but a starved one can exceed the 11 s timeout.
    const memberFlags = [[STABLE_LEADER], [PATIENT]];
    const cluster = await LiveCluster.start(2, { flags: [BUDGET], memberFlags });
    t.after(() => cluster.dispose());
    const leader = await cluster.leader();
    const follower = cluster.members.find((member) => member !== leader) as MemberProcess;
    const [client, other] = [clientOf(t, follower), clientOf(t, leader)];
    await load(client, '/big/', 2000);
    const beforeMib = memoryMib(leader);
    const ranges = Array.from({ length: 10 }, () => ({ requestRange: LIST }));
    const success = [{ requestPut: { key: 'marker' } }, ...ranges];
    const counts: unknown[] = [];
    const outcome = await client.call('KV/Txn', { success }, ({ responses }) => {
      for (const { responseRange } of (responses as Fields[]).slice(1))
        counts.push(((responseRange as Fields)['kvs'] as unknown[]).length);
    });
    assert.equal(outcome, 'ok');
    assert.deepEqual(counts, Array(10).fill(2000));
    assert.equal(await other.call('KV/Range', { key: 'marker' }), 'ok');
    assert.ok(memoryMib(leader) - beforeMib < 60, `${beforeMib} to ${memoryMib(leader)} MiB`);
  });
});
