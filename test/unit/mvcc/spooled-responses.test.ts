/** A response that goes through a spool has the same bytes as one that stays in memory. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { lengthOf } from '../../../src/base/chunks.ts';
import { isInMemory, type SpoolableMessage } from '../../../src/base/spool.ts';
import { runSteps } from '../../../src/base/steps.ts';
import { encodeResponse, type Store } from '../../../src/mvcc/index.ts';
import { SortOrder, SortTarget, TxnResponse } from '../../../src/pb/index.ts';
import {
  deleteOp,
  ok,
  putOp,
  rangeOf,
  rangeOp,
  txnOf,
  txnOp,
} from '../../support/core/mvcc/requests.ts';
import { StoreHarness } from '../../support/core/mvcc/store-harness.ts';
import { fakeSpools, readMessage } from '../../support/fakes/fake-spool.ts';

const caller = { cancelled: false };
const ALL = rangeOf('k', 'l');
const BY_VALUE = { ...ALL, sortTarget: SortTarget.VALUE, sortOrder: SortOrder.DESCEND };
const THIRDS = ['k0', 'k1', 'k2'].map((key) => rangeOp(key, `${key}z`));

const RESPONSES: Record<string, (store: Store) => Promise<SpoolableMessage> | SpoolableMessage> = {
  'a list': async (store) => ok(await store.range(ALL, undefined, caller)).encode(),
  'a sorted list': async (store) => ok(await store.range(BY_VALUE, undefined, caller)).encode(),
  'a read txn whose ranges fit one by one': async (store) =>
    encodeResponse(TxnResponse, ok(await store.readTxn(txnOf(THIRDS), caller))),
  'a write txn that lists, and deletes with prev_kv': (store) => {
    const ops = [putOp('k5', 'new'), rangeOp('k', 'l'), txnOp([deleteOp('k', 'l', true)])];
    return encodeResponse(TxnResponse, ok(runSteps(store.txn(txnOf(ops)))));
  },
};

/** Three megabytes in 300 keys. */
async function loaded(spool?: ReturnType<typeof fakeSpools>['spool']): Promise<Store> {
  const responses = { spool: () => spool?.() };
  const harness = await StoreHarness.open({ valueBytesMax: 1 << 20, responses });
  for (let at = 1000; at < 1300; at++) harness.put(`k${String(at).slice(1)}`, `${at}`.repeat(2500));
  return harness.store;
}

describe('FLOW-I7: a response that does not fit into memory', () => {
  for (const [name, respond] of Object.entries(RESPONSES)) {
    for (const diskBytesMax of [Infinity, 0]) {
      it(`${name} -> the same bytes${diskBytesMax === 0 ? ', also with a full disk' : ''}`, async () => {
        const { files, spool } = fakeSpools({ memoryBytesMax: 1_500_000, diskBytesMax });
        const store = await loaded(spool);
        const spooled = await respond(store);
        if (diskBytesMax > 0) assert.ok(!isInMemory(spooled));
        assert.equal(files.length, 1);
        await store.close();
        assert.deepEqual(
          await readMessage(spooled),
          await readMessage(await respond(await loaded())),
        );
      });
    }
  }

  for (const diskBytesMax of [Infinity, 0]) {
    const outcome = diskBytesMax === 0 ? 'with a full disk, all' : 'none';
    it(`a read txn whose last slice needs the file -> ${outcome} of its rows are queued in memory`, async () => {
      const { files, spool } = fakeSpools({ memoryBytesMax: 250_000, diskBytesMax });
      const store = await loaded(spool);
      // A sorted range passes its rows to the spool only when the txn responds.
      const sorted = rangeOp('k020', 'k030');
      Object.assign(sorted.requestRange ?? {}, { sortTarget: SortTarget.VALUE });
      const response = await store.readTxn(txnOf([rangeOp('k000', 'k020'), sorted]), caller);
      const parts = [encodeResponse(TxnResponse, ok(response))].flat();
      const queuedBytes = lengthOf(parts.filter((part) => part instanceof Uint8Array));
      assert.equal(files.length, 1);
      assert.ok(diskBytesMax === 0 ? queuedBytes === lengthOf(parts) : queuedBytes < 100);
    });
  }

  it('a txn with long previous values of single keys -> the bytes of the generated codec', async () => {
    const respond = async (spool?: ReturnType<typeof fakeSpools>['spool']) => {
      const store = await loaded(spool);
      const put = putOp('a', 'a'.repeat(70_000));
      ok(runSteps(store.txn(txnOf([put, putOp('b', 'b'.repeat(70_000))]))));
      Object.assign(put.requestPut ?? {}, { prevKv: true });
      return ok(runSteps(store.txn(txnOf([put, deleteOp('b', '', true)]))));
    };
    const spooled = encodeResponse(TxnResponse, await respond(fakeSpools().spool));
    assert.ok([spooled].flat().every((part) => !(part instanceof Uint8Array) || part.length < 100));
    const bytes = await readMessage(spooled);
    assert.ok(bytes.length > 140_000);
    assert.deepEqual(bytes, TxnResponse.encode(await respond()));
  });

  it('has its file closed if its caller cancels while it is being built', async () => {
    const { files, spool } = fakeSpools();
    const store = await loaded(spool);
    const impatient = {
      get cancelled() {
        return files.length > 0;
      },
    };
    await store.range(ALL, undefined, impatient);
    assert.deepEqual([files.length, files[0]?.isClosed], [1, true]);
  });

  it('is not spooled for a caller that decodes it, or for the member itself', async () => {
    const store = await loaded(fakeSpools().spool);
    assert.equal(
      ok(await store.range(ALL, undefined, { ...caller, readsRows: true })).kvs.length,
      300,
    );
    assert.equal(ok(await store.range(ALL)).kvs.length, 300);
  });
});
