import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { BenchError } from '../../../../bench/bench-error.ts';
import type { CheckAnswer } from '../../../../bench/load/request-set.ts';
import {
  checkHeader,
  checkKeptAlive,
  checkKeys,
  checkPage,
  checkSucceeded,
  checkWritten,
} from '../../../../bench/load/responses.ts';
import {
  KeyValue,
  LeaseKeepAliveResponse,
  PutResponse,
  RangeResponse,
  ResponseHeader,
  TxnResponse,
} from '../../../../src/pb/index.ts';

const header = ResponseHeader.create({ clusterId: 2n ** 63n, memberId: 7n, revision: 9 });
const kv = KeyValue.encode(
  KeyValue.create({ key: Buffer.from('key'), value: new Uint8Array(300), lease: -1n, version: 3 }),
);

/** Applies a check to an answer that lies inside other bytes. */
function apply(check: CheckAnswer, bytes: Uint8Array, index = 0): void {
  const around = Buffer.concat([Buffer.alloc(3, 0xff), bytes, Buffer.alloc(3, 0xff)]);
  check(around, 3, 3 + bytes.length, index);
}

function refuses(check: CheckAnswer, bytes: Uint8Array, index = 0): void {
  assert.throws(
    () => apply(check, bytes, index),
    (error) => error instanceof BenchError && error.code === 'BENCH_ANSWER',
  );
}

const range = (partial: Partial<RangeResponse>): Uint8Array =>
  RangeResponse.encode(RangeResponse.create({ header, ...partial }));

describe('response checks', () => {
  it('checkHeader rejects an empty response', () => {
    apply(checkHeader, PutResponse.encode(PutResponse.create({ header })));
    refuses(checkHeader, new Uint8Array(0));
  });

  it('checkKeys rejects a wrong number of keys, value size or count', () => {
    apply(checkKeys(1, 300), range({ kvs: [kv], count: 1 }));
    refuses(checkKeys(1, 299), range({ kvs: [kv], count: 1 }));
    refuses(checkKeys(1, 300), range({ kvs: [kv, kv], count: 2 }));
    refuses(checkKeys(1, 300), range({ kvs: [kv, kv], count: 1 }));
    refuses(checkKeys(1, 300), range({ kvs: [kv], count: 2 }));
    refuses(checkKeys(1, 300), range({ count: 1 }));
    refuses(checkKeys(1, 300), range({}));
    apply(checkKeys(2, 300), range({ kvs: [kv, kv], count: 2 }));
    refuses(checkKeys(2, 300), range({ kvs: [kv], count: 2 }));
  });

  it('checkSucceeded rejects a txn whose comparison failed', () => {
    apply(checkSucceeded, TxnResponse.encode(TxnResponse.create({ header, succeeded: true })));
    refuses(checkSucceeded, TxnResponse.encode(TxnResponse.create({ header })));
  });

  it('checkWritten reports the revision of a successful txn, and rejects a failed txn', () => {
    const told: number[][] = [];
    const check = checkWritten((index, revision) => void told.push([index, revision]));
    apply(check, TxnResponse.encode(TxnResponse.create({ header, succeeded: true })), 5);
    refuses(check, TxnResponse.encode(TxnResponse.create({ header })));
    assert.deepEqual(told, [[5, 9]]);
  });

  it('checkPage rejects wrong keys, a wrong count or a wrong `more` field', () => {
    const kvs = [7, 4].map((modRevision) =>
      KeyValue.encode(KeyValue.create({ key: Buffer.from('key'), modRevision })),
    );
    const check = checkPage([
      { modRevisions: [7, 4], count: 5 },
      { modRevisions: [7, 4], count: 2 },
    ]);
    apply(check, range({ kvs, count: 5, more: true }), 0);
    apply(check, range({ kvs, count: 2 }), 1);
    refuses(check, range({ kvs: kvs.toReversed(), count: 2 }), 1);
    refuses(check, range({ kvs: kvs.slice(1), count: 2 }), 1);
    refuses(check, range({ kvs: kvs.slice(0, 1), count: 2, more: true }), 1);
    refuses(check, range({ kvs, count: 5 }), 0);
    refuses(check, range({ kvs, count: 4, more: true }), 0);
  });

  it('checkKeptAlive rejects a wrong lease ID or an expired lease', () => {
    const alive = LeaseKeepAliveResponse.encode({ header, ID: 105n, TTL: 60 });
    apply(checkKeptAlive(100), alive, 5);
    refuses(checkKeptAlive(100), alive, 6);
    refuses(checkKeptAlive(100), LeaseKeepAliveResponse.encode({ header, ID: 105n, TTL: 0 }), 5);
  });
});
