import assert from 'node:assert/strict';
import type { LookupFunction } from 'node:net';
import { describe, it } from 'node:test';
import {
  addressesOf,
  SYSTEM_LOOKUP_WAIT_MS,
  shared,
  withBypass,
} from '../../../../src/server/platform/shared-lookup.ts';

type Answered = Parameters<LookupFunction>[2];

describe('shared lookup', () => {
  const asked: { readonly name: string; readonly answered: Answered }[] = [];
  const lookup = shared((name, _options, answered) => void asked.push({ name, answered }));
  const answers: unknown[][] = [];
  const hear: Answered = (...answer) => void answers.push(answer);

  it('the same name while it is looked up -> one question, an answer for each', () => {
    lookup('a', {}, hear);
    lookup('a', {}, hear);
    lookup('b', {}, hear);
    lookup('a', { all: true }, hear);
    assert.deepEqual(
      asked.map(({ name }) => name),
      ['a', 'b', 'a'],
    );
    asked[0]?.answered(null, '10.0.0.1', 4);
    assert.deepEqual(answers, Array(2).fill([null, '10.0.0.1', 4]));
  });

  it('a lookup has succeeded or failed -> the next call starts a new lookup', () => {
    const error = new Error('getaddrinfo EAI_AGAIN b');
    asked[1]?.answered(error, '');
    assert.equal(answers.at(-1)?.[0], error);
    for (const name of ['a', 'b']) lookup(name, {}, hear);
    assert.equal(asked.length, 5);
  });
});

describe('lookups while libuv runs as many as it can', () => {
  function busyPool() {
    const [system, direct] = [new Map<string, Answered>(), new Map<string, Answered>()];
    const lookup = withBypass(
      (name, _options, answered) => void system.set(name, answered),
      (name, _options, answered) => void direct.set(name, answered),
    );
    const results: unknown[] = [];
    const ask = (name: string): void =>
      lookup(name, {}, (error, address) => void results.push(error?.message ?? address));
    for (const name of ['dead1', 'dead2', 'dead1']) ask(name);
    return { system, direct, results, ask };
  }

  it('a third host is also looked up directly, and gets the first success once', () => {
    const { system, direct, results, ask } = busyPool();
    ask('live');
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

  it('the direct lookup fails -> the system decides', () => {
    const { system, direct, results, ask } = busyPool();
    ask('printer.local');
    direct.get('printer.local')?.(new Error('not in DNS'), '');
    system.get('printer.local')?.(null, '10.0.0.3', 4);
    assert.deepEqual(results, ['10.0.0.3']);
  });

  it('a thread is free again -> only the system is used', () => {
    const { system, direct, ask } = busyPool();
    system.get('dead2')?.(new Error('EAI_AGAIN'), '');
    ask('live');
    assert.deepEqual([system.has('live'), direct.size], [true, 0]);
  });
});
