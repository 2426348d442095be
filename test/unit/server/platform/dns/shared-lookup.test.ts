import assert from 'node:assert/strict';
import type { LookupFunction } from 'node:net';
import { describe, it } from 'node:test';
import {
  addressesOf,
  SYSTEM_LOOKUP_WAIT_MS,
  shared,
  withBypass,
} from '../../../../../src/server/platform/dns/shared-lookup.ts';

type LookupCallback = Parameters<LookupFunction>[2];

describe('shared lookup', () => {
  const queries: { readonly name: string; readonly callback: LookupCallback }[] = [];
  const lookup = shared((name, _options, callback) => void queries.push({ name, callback }));
  const outcomes: unknown[][] = [];
  const record: LookupCallback = (...outcome) => void outcomes.push(outcome);

  it('concurrent identical lookups share one query, and each gets the result', () => {
    lookup('a', {}, record);
    lookup('a', {}, record);
    lookup('b', {}, record);
    lookup('a', { all: true }, record);
    assert.deepEqual(
      queries.map(({ name }) => name),
      ['a', 'b', 'a'],
    );
    queries[0]?.callback(null, '10.0.0.1', 4);
    assert.deepEqual(outcomes, Array(2).fill([null, '10.0.0.1', 4]));
  });

  it('a lookup has succeeded or failed -> the next call starts a new lookup', () => {
    const error = new Error('getaddrinfo EAI_AGAIN b');
    queries[1]?.callback(error, '');
    assert.equal(outcomes.at(-1)?.[0], error);
    for (const name of ['a', 'b']) lookup(name, {}, record);
    assert.equal(queries.length, 5);
  });
});

describe("lookups while all of libuv's lookup threads are busy", () => {
  function busyPool() {
    const [system, direct] = [new Map<string, LookupCallback>(), new Map<string, LookupCallback>()];
    const lookup = withBypass(
      (name, _options, callback) => void system.set(name, callback),
      (name, _options, callback) => void direct.set(name, callback),
    );
    const results: unknown[] = [];
    const lookUp = (name: string): void =>
      lookup(name, {}, (error, address) => void results.push(error?.message ?? address));
    for (const name of ['dead1', 'dead2', 'dead1']) lookUp(name);
    return { system, direct, results, lookUp };
  }

  it('a third host is also looked up directly, and gets the first success once', () => {
    const { system, direct, results, lookUp } = busyPool();
    lookUp('live');
    assert.deepEqual([...direct.keys()], ['live']);
    direct.get('live')?.(null, '10.0.0.1', 4);
    system.get('live')?.(null, '10.0.0.2', 4);
    assert.deepEqual(results, ['10.0.0.1']);
  });

  it('the system lookup gets no thread -> looked up directly after a wait', (t) => {
    t.mock.timers.enable({ apis: ['setTimeout'] });
    const { system, direct, results } = busyPool();
    system.get('dead1')?.(null, '10.0.0.1', 4);
    t.mock.timers.tick(SYSTEM_LOOKUP_WAIT_MS);
    assert.deepEqual([...direct.keys()], ['dead2']);
    direct.get('dead2')?.(null, '10.0.0.2', 4);
    assert.equal(results.at(-1), '10.0.0.2');
  });

  it('an absolute name that only the hosts file has -> found', async () => {
    assert.ok((await addressesOf('localhost.')).includes('127.0.0.1'));
  });

  it('the direct lookup fails -> the result of the system lookup is used', () => {
    const { system, direct, results, lookUp } = busyPool();
    lookUp('printer.local');
    direct.get('printer.local')?.(new Error('not in DNS'), '');
    system.get('printer.local')?.(null, '10.0.0.3', 4);
    assert.deepEqual(results, ['10.0.0.3']);
  });

  it('a thread is free again -> only the system is used', () => {
    const { system, direct, lookUp } = busyPool();
    system.get('dead2')?.(new Error('EAI_AGAIN'), '');
    lookUp('live');
    assert.deepEqual([system.has('live'), direct.size], [true, 0]);
  });
});
