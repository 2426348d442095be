/** A long range that is sent while it is read has the same bytes as one that is sent whole. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { concatBytes } from '../../../../src/base/bytes.ts';
import { lengthOf } from '../../../../src/base/chunks.ts';
import { responsePages } from '../../../../src/base/response-pages.ts';
import {
  encodeRangeEnds,
  RangeBudget,
  type RangeOutlet,
  type RangeOutline,
  type Store,
} from '../../../../src/mvcc/index.ts';
import { type RangeRequest, SortOrder, SortTarget } from '../../../../src/pb/index.ts';
import { ok, rangeOf } from '../../../support/core/mvcc/requests.ts';
import { StoreHarness } from '../../../support/core/mvcc/store-harness.ts';
import { fakeSpools, readMessage } from '../../../support/fakes/fake-spool.ts';

const ALL = rangeOf('k', 'l');
const KEYS = 2400;
const keyOf = (at: number): string => `k${String(at).padStart(4, '0')}`;

/** Eight megabytes, in rows whose lengths take one, two and three bytes. Every tenth key has changed. */
async function loaded(lists = new RangeBudget(Infinity)) {
  const { files, spool } = fakeSpools({ memoryBytesMax: 4_000_000 });
  const harness = await StoreHarness.open({ valueBytesMax: 1 << 22, responses: { spool, lists } });
  const lengths = [10, 17_000, 3000, 3500, 100, 2000, 1000, 100];
  for (let at = 0; at < KEYS; at++)
    harness.put(keyOf(at), `${at}`.padEnd(lengths[at % 8] ?? 0, `${at}`));
  for (let at = 0; at < KEYS; at += 10) harness.put(keyOf(at), 'new');
  return { harness, store: harness.store, files };
}

/** Reads a range as a client would get it. `afterPart` decides whether the client keeps up. */
async function receive(
  store: Store,
  request: RangeRequest,
  afterPart: (parts: number) => boolean | Promise<boolean> = () => true,
) {
  const parts: Uint8Array[] = [];
  let outline: RangeOutline | undefined;
  const outlet: RangeOutlet = {
    waitedMs: 0,
    begin: (given) => (outline = given) !== undefined,
    send: async (rows) => {
      parts.push(concatBytes(rows));
      for (const chunk of rows) responsePages.release(chunk);
      return afterPart(parts.length);
    },
  };
  const response = ok(await store.range(request, undefined, { cancelled: false, outlet }));
  if (outline === undefined) return { parts, bytes: await readMessage(response.encode()) };
  const rows = [...parts, await readMessage(response.rows.parts())];
  assert.equal(lengthOf(rows), outline.rowBytes);
  const [head, tail] = encodeRangeEnds(outline);
  return { parts, bytes: concatBytes([head, ...rows, tail]) };
}

async function whole(store: Store, request: RangeRequest): Promise<Uint8Array> {
  return readMessage(ok(await store.range(request)).encode());
}

describe('MVCC-I17: a long range is sent while it is read', () => {
  const requests: [string, Partial<RangeRequest>, isEarly: boolean][] = [
    ['all keys', {}, true],
    ['a limit', { limit: 2000 }, true],
    ['a limit of all keys', { limit: KEYS }, true],
    ['descending keys', { sortOrder: SortOrder.DESCEND, limit: 2001 }, true],
    ['a past revision', { revision: KEYS }, true],
    ['a filter by mod revision', { minModRevision: 100, maxModRevision: KEYS, limit: 1800 }, true],
    ['a filter by create revision', { minCreateRevision: 100, revision: KEYS }, false],
    ['a sort', { sortTarget: SortTarget.MOD }, false],
    ['a short response', { limit: 550 }, false],
  ];
  for (const [name, fields, isEarly] of requests)
    it(`${name} -> the same bytes, ${isEarly ? 'in parts and without a file' : 'at once'}`, async () => {
      const { store, files } = await loaded();
      const request = { ...ALL, ...fields };
      const { parts, bytes } = await receive(store, request);
      assert.equal(Buffer.compare(bytes, await whole(store, request)), 0);
      assert.equal(parts.length > 1, isEarly);
      if (isEarly) assert.equal(files.length, 0);
    });

  it('the client stalls -> only the rest is spooled', async () => {
    const { store, files } = await loaded();
    const { parts, bytes } = await receive(store, ALL, () => false);
    assert.equal(Buffer.compare(bytes, await whole(store, ALL)), 0);
    assert.equal(parts.length, 1);
    const unspooledBytes = bytes.length - lengthOf(parts) - (files[0]?.bytes.length ?? 0);
    assert.ok(unspooledBytes >= 0 && unspooledBytes < 100, `${unspooledBytes}`);
  });

  it('writes and a compaction meanwhile -> the same bytes, and the client is not waited for again', async () => {
    const { store, harness } = await loaded();
    const expected = await whole(store, ALL);
    const { parts, bytes } = await receive(store, ALL, () => {
      for (let at = 0; at < KEYS; at += 3) harness.put(keyOf(at), 'newer');
      ok(store.compact({ revision: store.currentRevision, physical: false }));
      return true;
    });
    assert.equal(Buffer.compare(bytes, expected), 0);
    assert.equal(parts.length, 1);
    await store.compactionsSettled();
  });

  it('while it waits for its client, a younger range that exceeds the budget completes', async () => {
    const { store } = await loaded(new RangeBudget(1));
    const sorted = { ...ALL, sortTarget: SortTarget.MOD };
    const { parts } = await receive(store, ALL, async () => {
      ok(await store.range(sorted));
      store.checkInvariants();
      return true;
    });
    assert.ok(parts.length > 1);
  });
});
