/** Scenarios with long keys. They differ only at their end, so that each comparison reads all bytes. */
import assert from 'node:assert/strict';
import { KVService, LeaseService, WatchCreateRequest, WatchService } from '../../src/pb/index.ts';
import { keyOf, type Trial } from './trial.ts';

const { Range, Put, DeleteRange, Compact } = KVService.methods;
const { LeaseGrant, LeaseTimeToLive } = LeaseService.methods;

export function keysOf200(trial: Trial, scale: number): Promise<void> {
  return longKeys(trial, 200, 5000 * scale);
}

export function keysOf8000(trial: Trial, scale: number): Promise<void> {
  return longKeys(trial, 8000, 1000 * scale);
}

async function longKeys(trial: Trial, keyBytes: number, keys: number): Promise<void> {
  const { call } = trial;
  const prefix = Buffer.alloc(keyBytes - keyOf(0).length, '/path');
  const key = (at: number): Uint8Array => Buffer.concat([prefix, keyOf(at)]);
  const scattered = (at: number): Uint8Array => key((at * 38_197) % keys);
  const all = { key: key(0), rangeEnd: key(keys) };
  const value = Buffer.alloc(100);
  const calls = Math.min(keys / 2, 10_000);
  const { ID } = await call(LeaseGrant, { TTL: 3600 });
  await trial.step('txns of 100 puts', 1, () =>
    trial.fill(keys, (at) => ({ key: scattered(at), value, lease: ID })),
  );
  await trial.step('updates', calls, (at) => call(Put, { key: scattered(at), value }));
  await trial.step('gets', 2 * calls, () => call(Range, { key: key(trial.below(keys)) }));
  await trial.step('gets of absent keys', calls, (at) => call(Range, { key: key(keys + at) }));
  await trial.step('ranges of 10 keys', calls / 5, () =>
    call(Range, { ...all, key: key(trial.below(keys)), limit: 10 }),
  );
  await trial.step('lists of keys', 3, () => call(Range, { ...all, keysOnly: true }));
  await trial.step('lists', 3, () => call(Range, all));
  await trial.step("lists of a lease's keys", 3, () => call(LeaseTimeToLive, { ID, keys: true }));
  const compact = async (): Promise<unknown> => {
    const { header } = await call(Put, { key: keyOf(0) });
    return call(Compact, { revision: header?.revision ?? 0, physical: true });
  };
  await trial.step('compaction of the updates', 1, compact);

  const seen = { created: false, events: 0 };
  const stream = trial.open(WatchService.methods.Watch, ({ created, events }) => {
    seen.created ||= created;
    seen.events += events.length;
  });
  stream.send({ createRequest: WatchCreateRequest.create(all) });
  await trial.until(() => seen.created);
  await trial.step('watched deletes', calls, (at) => call(DeleteRange, { key: scattered(at) }));
  await trial.step('a watched delete of the rest', 1, async () => {
    assert.equal((await call(DeleteRange, all)).deleted, keys - calls);
    await trial.until(() => seen.events === keys);
  });
  await trial.step('compaction of the deletes', 1, compact);
}
