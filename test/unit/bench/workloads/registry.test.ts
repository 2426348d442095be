import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { MESSAGE_PREFIX_BYTES } from '../../../../bench/http2/message-reader.ts';
import type { RequestSet } from '../../../../bench/load/request-set.ts';
import { KeySpace } from '../../../../bench/workloads/key-space.ts';
import {
  LEASE_OBJECTS,
  OBJECT_BYTES,
  PAGE_OBJECTS,
  PREFIXES,
  Registry,
} from '../../../../bench/workloads/registry.ts';
import { latin1 } from '../../../../src/base/bytes.ts';
import {
  type Compare,
  CompareTarget,
  RangeRequest,
  type RequestOp,
  ResponseHeader,
  TxnRequest,
  TxnResponse,
} from '../../../../src/pb/index.ts';

/** Of nine resources: each has two pages, the second one of one object. */
const OBJECTS = 9 * (PAGE_OBJECTS + 1);
const values = new KeySpace({ keys: 1, keyBytes: 32, valueBytes: OBJECT_BYTES });

function bodyOf(set: RequestSet, index: number): Uint8Array {
  const message = { bytes: new Uint8Array(0), start: 0, end: 0 };
  set.select(index, message);
  return message.bytes.subarray(message.start + MESSAGE_PREFIX_BYTES, message.end);
}

/** Answers a write as a store does that is at `revision` then. */
function acknowledge(set: RequestSet, index: number, revision: number): void {
  const header = ResponseHeader.create({ revision });
  const answer = TxnResponse.encode(TxnResponse.create({ header, succeeded: true }));
  set.kind(index).check(answer, 0, answer.length, index);
}

/** Of the third resource. */
const INDEX = 11;

/** What the request for that object compares, and does then. */
function transactionOf(set: RequestSet): [Compare, RequestOp] {
  const { compare, success } = TxnRequest.decode(bodyOf(set, INDEX));
  return [compare[0] ?? assert.fail(), success[0] ?? assert.fail()];
}

describe('Registry', () => {
  it('guards the create, update and delete of an object with a mod revision comparison', () => {
    const written: number[][] = [];
    const registry = new Registry(20, values, (...write) => void written.push(write));
    const puts = registry.puts();
    const [creation, { requestPut: created = assert.fail() }] = transactionOf(puts);
    assert.deepEqual([creation.target, creation.modRevision], [CompareTarget.MOD, 0]);
    assert.equal(created.value.length, OBJECT_BYTES);
    assert.match(latin1(created.key), new RegExp(`^${PREFIXES[2]}`));
    acknowledge(puts, INDEX, 77);
    assert.deepEqual(written, [[2, 77]]);
    const [update, { requestPut: updated }] = transactionOf(registry.puts());
    assert.deepEqual([update.modRevision, updated?.key], [77, created.key]);
    const [deletion, { requestDeleteRange: deleted }] = transactionOf(registry.deletions());
    assert.deepEqual([deletion.modRevision, deleted?.key], [77, created.key]);
  });

  it('puts events under /registry/events/, with LEASE_OBJECTS events per lease', () => {
    const events = new Registry(LEASE_OBJECTS + 1, values, () => undefined).events(500);
    const leases = [0, LEASE_OBJECTS - 1, LEASE_OBJECTS].map((index) => {
      const put = TxnRequest.decode(bodyOf(events, index)).success[0]?.requestPut;
      assert.match(latin1(put?.key ?? new Uint8Array(0)), /^\/registry\/events\//);
      return put?.lease;
    });
    assert.deepEqual(leases, [500n, 500n, 501n]);
  });

  it('lists the first page at the current revision, and later pages from the next key at a fixed revision', () => {
    const pages = new Registry(OBJECTS, values, () => undefined).pages(42);
    assert.equal(pages.length, 18);
    const first = RangeRequest.decode(bodyOf(pages, 0));
    const second = RangeRequest.decode(bodyOf(pages, 9));
    assert.deepEqual([latin1(first.key), first.revision], [PREFIXES[0], 0]);
    assert.match(latin1(second.key), /^\/registry\/configmaps\/default\/\d+\0$/);
    assert.deepEqual([second.revision, second.limit], [42, PAGE_OBJECTS]);
    assert.deepEqual(second.rangeEnd, first.rangeEnd);
  });
});
