// run: with and without threads

/** Reads of values that are not cached. Each value is distinct, so a reused buffer would show. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { constants } from 'node:http2';
import { constants as osConstants } from 'node:os';
import { it, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { STALL_MS } from '../../../src/member/api/range-reply.ts';
import { FlowClient, prefix } from '../../support/clients/flow-client.ts';
import type { Fields } from '../../support/clients/grpc-client.ts';
import { untilLogged } from '../../support/member-log.ts';
import { MemberProcess } from '../../support/processes.ts';
import { Authority } from '../../support/tls/certificates.ts';
import { TlsFiles } from '../../support/tls/tls-files.ts';
import { until } from '../../support/until.ts';

const KEYS = 6000;
/** Mostly values that are copied into pages. A long one is sent from a buffer of its own. */
const LENGTHS = [30, 700, 4096, 10_000, 40_000, ...Array<number>(96).fill(3900)];

const keyOf = (number: number): string => `/k/${String(number).padStart(5, '0')}`;
const valueOf = (number: number): Buffer =>
  Buffer.alloc(LENGTHS[number % LENGTHS.length] as number, keyOf(number));
const numbers = (from: number, count: number, step = 1): number[] =>
  Array.from({ length: count }, (_, at) => (from + at * step) % KEYS);

const pageOf = (from: number, limit: number): Fields => ({
  ...prefix('/k/'),
  key: keyOf(from),
  limit,
});

/** Starts a member with all values. `connect` opens a connection that is closed after the test. */
async function startFilled(t: TestContext, hasTls: boolean, budget = '128MiB') {
  const authority = await Authority.make('existing-values');
  const files = new TlsFiles();
  t.after(() => files.remove());
  files.writePair(await authority.signServer());
  const tls = hasTls ? [`--cert-file=${files.certFile}`, `--key-file=${files.keyFile}`] : [];
  // Every request is slow enough for the log to decode its response.
  const flags = [`--memory-budget=${budget}`, '--warning-apply-duration=1ns', ...tls];
  const member = await MemberProcess.start({ kind: 'etcd-ts', flags, servesTls: hasTls });
  t.after(() => member.dispose());
  const connect = (): FlowClient => {
    const ca = hasTls ? authority.certificate : undefined;
    const client = new FlowClient(member.secureEndpoint ?? member.endpoint, ca);
    t.after(() => client.close());
    return client;
  };
  const writer = connect();
  for (let from = 0; from < KEYS; from += 100) {
    const success = numbers(from * 7, 100, 7).map((number) => ({
      requestPut: { key: keyOf(number), value: valueOf(number) },
    }));
    assert.equal(await writer.call('KV/Txn', { success }), 'ok');
  }
  return { member, connect };
}

function assertValues(values: readonly unknown[], expected: readonly number[]): void {
  assert.equal(values.length, expected.length);
  const wrong = expected.filter((number, at) => !valueOf(number).equals(values[at] as Buffer));
  assert.deepEqual(wrong, []);
}

/** The response is not read until `meanwhile` resolves, so the server holds half-sent pages. */
async function check(
  client: FlowClient,
  [method, request]: [string, Fields],
  expected: number[],
  meanwhile?: () => Promise<void>,
): Promise<void> {
  let ranges: Fields[] = [];
  const { stream, outcome } = client.open(method, request, (response) => {
    const ops = response['responses'] as Fields[] | undefined;
    const reads = ops?.filter((op) => op['responsePut'] === undefined);
    ranges = reads?.map((op) => op['responseRange'] as Fields) ?? [
      ...ranges,
      (response['rangeResponse'] ?? response) as Fields,
    ];
  });
  await once(stream.end().pause(), 'response');
  await meanwhile?.();
  stream.resume();
  assert.equal(await outcome, 'ok');
  assertValues(
    ranges.flatMap(({ kvs }) => (kvs as Fields[]).map(({ value }) => value)),
    expected,
  );
}

async function checkJson({ endpoint }: MemberProcess, from: number): Promise<void> {
  const body = JSON.stringify({ key: btoa(keyOf(from)), range_end: btoa('/k0'), limit: 100 });
  const response = await fetch(`http://${endpoint}/v3/kv/range`, { method: 'POST', body });
  const { kvs } = (await response.json()) as { kvs: { value: string }[] };
  assertValues(
    kvs.map(({ value }) => Buffer.from(value, 'base64')),
    numbers(from, 100),
  );
}

for (const hasTls of [false, true])
  it(`GRPC-I10: concurrent pages, lists, txns and abandoned pages${hasTls ? ' over TLS' : ''} -> each gets its own values, as does the request log`, async (t) => {
    const { member, connect } = await startFilled(t, hasTls);
    const clients = [connect(), connect(), connect()];
    await check(connect(), ['KV/Range', pageOf(0, 40)], numbers(0, 40));
    await untilLogged(member, 'range_response_count:40 ');
    const callers = numbers(0, 9).map(async (caller) => {
      const client = clients[caller % clients.length] as FlowClient;
      for (let round = 0; round < 10; round++) {
        const from = (caller * 331 + round * 97) % (KEYS - 300);
        const page = pageOf(from, 300);
        const gets = numbers(from, 128, 23);
        const success = gets.map((number) => ({ requestRange: { key: keyOf(number) } }));
        await check(client, ['KV/Range', page], numbers(from, 300), () =>
          check(client, ['KV/Txn', { success }], gets),
        );
        const count = 20 + 7 * round + caller;
        const write = [{ requestPut: { key: '/other' } }, { requestRange: pageOf(from, count) }];
        await check(client, ['KV/Txn', { success: write }], numbers(from, count));
        await checkJson(member, from);
        const leaving = connect();
        leaving.open('KV/Range', page).stream.close(constants.NGHTTP2_CANCEL);
        await once(leaving.open('KV/Range', page).stream, 'data');
        leaving.close();
      }
    });
    // A list of 1,200 keys takes several turns to reach a thread, and one of all keys does not fit into memory.
    const lists = async (): Promise<void> => {
      const client = connect();
      for (const count of [1200, KEYS, 1200])
        await check(client, ['KV/Range', pageOf(0, count)], numbers(0, count));
    };
    await Promise.all([...callers, lists()]);
  });

// With the small budget, the rest of a stalled list is spooled; with the large one, it stays in memory.
for (const [budget, hasTls] of [
  ['256MiB', false],
  ['2GiB', true],
] as const)
  it(`MVCC-I17: fast, slow, stalled and cancelled readers of long lists and streams, with ${budget} -> each gets its own values`, async (t) => {
    const { member, connect } = await startFilled(t, hasTls, budget);
    const shared = connect();
    const readers = ['KV/Range', 'KV/RangeStream'].flatMap((method) =>
      [0, STALL_MS / 5, 2 * STALL_MS].map(async (pauseMs, caller) => {
        const client = pauseMs === 0 ? shared : connect();
        for (let round = 0; round < 3; round++) {
          const from = caller * 331 + round * 97;
          const list = pageOf(from, 5000);
          await check(client, [method, list], numbers(from, 5000), () => sleep(pauseMs));
          const { stream } = shared.open(method, list);
          await once(stream.end(), 'data');
          stream.pause();
          await sleep(pauseMs);
          stream.close(constants.NGHTTP2_CANCEL);
          stream.resume();
        }
      }),
    );
    await Promise.all(readers);
    await until('nothing is held for the cancelled readers', async () => {
      const page = await (await fetch(`http://${member.endpoint}/metrics`)).text();
      const held = page.match(/^etcd_ts_memory_(spooled_bytes|used_bytes.*"ranges".) 0$/gm);
      return held?.length === 2;
    });
  });

it('GRPC-I10: a stop while pages are unread or in transit -> the member stops cleanly, and completed responses are intact', async (t) => {
  const { member, connect } = await startFilled(t, false);
  await once(connect().open('KV/Range', pageOf(0, 1200)).stream.pause(), 'response');
  let stopped: Promise<number> | undefined;
  let responses = 0;
  const callers = numbers(0, 6).map(async (caller) => {
    const client = connect();
    const verify = ({ kvs }: Fields): void => {
      assertValues(
        (kvs as Fields[]).map(({ value }) => value),
        numbers(caller, 300),
      );
      if (++responses === 30) stopped = member.stop();
    };
    while (stopped === undefined) await client.call('KV/Range', pageOf(caller, 300), verify);
  });
  await Promise.all(callers);
  assert.equal(await stopped, -osConstants.signals.SIGTERM);
});
