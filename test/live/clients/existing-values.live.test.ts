/** Reads of values that are not cached. Each value is distinct, so a reused buffer would show. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { it } from 'node:test';
import { FlowClient, prefix } from '../../support/flow-client.ts';
import type { Fields } from '../../support/grpc-client.ts';
import { MemberProcess } from '../../support/processes.ts';

const KEYS = 6000;
/** Mostly values that are copied into pages. A long one is sent from a buffer of its own. */
const LENGTHS = [30, 700, 4096, 10_000, 40_000, ...Array<number>(96).fill(3900)];

const keyOf = (number: number): string => `/k/${String(number).padStart(5, '0')}`;
const valueOf = (number: number): Buffer =>
  Buffer.alloc(LENGTHS[number % LENGTHS.length] as number, keyOf(number));
const numbers = (from: number, count: number, step = 1): number[] =>
  Array.from({ length: count }, (_, at) => (from + at * step) % KEYS);

it('GRPC-I10: concurrent pages, txns and abandoned pages -> each gets its own values, as does the request log', async (t) => {
  // Every request is slow enough for the log to decode its response.
  const flags = ['--memory-budget=128MiB', '--warning-apply-duration=1ns'];
  const member = await MemberProcess.start({ kind: 'etcd-ts', flags });
  t.after(() => member.dispose());
  const clients = [0, 1, 2].map(() => new FlowClient(member.endpoint));
  t.after(() => clients.forEach((client) => client.close()));
  for (let from = 0; from < KEYS; from += 100) {
    const success = numbers(from * 7, 100, 7).map((number) => ({
      requestPut: { key: keyOf(number), value: valueOf(number) },
    }));
    assert.equal(await clients[0]?.call('KV/Txn', { success }), 'ok');
  }

  /** The response is not read until `meanwhile` resolves, so the server holds half-sent pages. */
  const check = async (
    client: FlowClient,
    [method, request]: [string, Fields],
    expected: number[],
    meanwhile?: () => Promise<void>,
  ) => {
    let ranges: Fields[] = [];
    const { stream, outcome } = client.open(method, request, (response) => {
      const ops = response['responses'] as Fields[] | undefined;
      ranges = ops?.map((op) => op['responseRange'] as Fields) ?? [response];
    });
    await once(stream.end().pause(), 'response');
    await meanwhile?.();
    stream.resume();
    assert.equal(await outcome, 'ok');
    const values = ranges.flatMap(({ kvs }) => (kvs as Fields[]).map(({ value }) => value));
    assert.equal(values.length, expected.length);
    const wrong = expected.filter((number, at) => !valueOf(number).equals(values[at] as Buffer));
    assert.deepEqual(wrong, []);
  };
  const callers = numbers(0, 9).map(async (caller) => {
    const client = clients[caller % clients.length] as FlowClient;
    for (let round = 0; round < 10; round++) {
      const from = (caller * 331 + round * 97) % (KEYS - 300);
      const page = { ...prefix('/k/'), key: keyOf(from), limit: 300 };
      const gets = numbers(from, 128, 23);
      const success = gets.map((number) => ({ requestRange: { key: keyOf(number) } }));
      await check(client, ['KV/Range', page], numbers(from, 300), () =>
        check(client, ['KV/Txn', { success }], gets),
      );
      const leaving = new FlowClient(member.endpoint);
      await once(leaving.open('KV/Range', page).stream, 'data');
      leaving.close();
    }
  });
  await Promise.all(callers);
});
