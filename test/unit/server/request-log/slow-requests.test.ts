import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { NOBODY } from '../../../../src/auth/index.ts';
import { REPEATED_LINES_MAX } from '../../../../src/base/bounded-log.ts';
import type { EndedCall } from '../../../../src/grpc/index.ts';
import { type SlowCall, SlowCalls } from '../../../../src/member/meters/slow-calls.ts';
import { entryTexts } from '../../../../src/member/runtime/node/slow-applies.ts';
import {
  DeleteRangeRequest,
  DeleteRangeResponse,
  KeyValue,
  KVService,
  PutRequest,
  PutResponse,
  RangeRequest,
  RangeResponse,
  ResponseHeader,
  TxnRequest,
  TxnResponse,
} from '../../../../src/pb/index.ts';
import {
  COUNTED_RESPONSE_BYTES_MAX,
  slowRequests,
} from '../../../../src/server/request-log/slow-requests.ts';
import { RecordingLogger } from '../../../support/fakes/recording-logger.ts';
import { ManualTime } from '../../../support/peer/manual-time.ts';

const key = new TextEncoder().encode('k');
const value = new TextEncoder().encode('hunter2');
const { Range, Put, DeleteRange, Txn } = KVService.methods;

const CALLS: Record<string, Partial<EndedCall>> = {
  range: {
    path: Range.path,
    reads: 'range',
    request: RangeRequest.encode(RangeRequest.create({ key })),
    response: [
      RangeResponse.encode(
        RangeResponse.create({ kvs: [KeyValue.encode(KeyValue.create({ key, value }))], count: 5 }),
      ),
    ],
  },
  put: {
    path: Put.path,
    request: PutRequest.encode(PutRequest.create({ key, value })),
    response: [PutResponse.encode(PutResponse.create({}))],
  },
  deleteRange: {
    path: DeleteRange.path,
    request: DeleteRangeRequest.encode(DeleteRangeRequest.create({ key })),
    response: [DeleteRangeResponse.encode(DeleteRangeResponse.create({ deleted: 3 }))],
  },
  readTxn: {
    path: Txn.path,
    reads: 'txn',
    request: TxnRequest.encode(
      TxnRequest.create({ success: [{ requestRange: RangeRequest.create({ key }) } as never] }),
    ),
    response: [
      TxnResponse.encode(
        TxnResponse.create({
          succeeded: true,
          responses: [{ responseRange: RangeResponse.create({}) } as never],
        }),
      ),
    ],
  },
  grant: { path: '/etcdserverpb.Lease/LeaseGrant', request: Uint8Array.of(8, 1) },
};

/**
 * Records calls that took `tookMs`, with thresholds of 100 ms for reads and 300 ms for all calls.
 */
function logged(
  calls: readonly (Partial<EndedCall> | undefined)[],
  tookMs: number,
  isDebugging = false,
  afterRecording?: () => void,
): { logger: RecordingLogger; slowReads: number; recent: readonly SlowCall[] } {
  const logger = new RecordingLogger();
  const ranges = { slow: 0 };
  const [time, recent] = [new ManualTime(), new SlowCalls()];
  const record = slowRequests(
    { warningApplyDurationMs: 100, warningUnaryRequestDurationMs: 300, isDebugging },
    { clock: time, scheduler: time, logger, reads: ranges, recent },
  );
  const from = { peer: '192.0.2.1:7', clientCommonName: undefined, user: undefined };
  const metadata = (): undefined => undefined;
  const reads = undefined;
  const common = {
    ...from,
    metadata,
    reads,
    kind: 'unary',
    startMs: 50,
    failure: undefined,
  } as const;
  record(
    calls.map((call) => ({
      ...common,
      path: '',
      request: undefined,
      response: undefined,
      ...call,
    })),
    50 + tookMs,
  );
  afterRecording?.();
  time.advance(1000);
  return { logger, slowReads: ranges.slow, recent: recent.recent };
}

describe('slow requests', () => {
  it('the list for the console -> has each slow call once with its client, but few of a flood', () => {
    const listed = (tookMs: number) =>
      logged(Object.values(CALLS), tookMs, true).recent.map(
        ({ remote, request }) => `${remote} ${request}`,
      );
    assert.deepEqual(listed(99), []);
    assert.equal(listed(101).length, 2);
    assert.ok(listed(101).includes('192.0.2.1:7 key:"k" '));
    assert.equal(listed(301).length, Object.keys(CALLS).length);
    assert.equal(logged(Array(1000).fill(CALLS['grant']), 301).recent.length, 10);
  });

  it('a streamed range -> listed with its bytes, unless it has only waited for its client', () => {
    const stream = {
      ...CALLS['range'],
      path: KVService.methods.RangeStream.path,
      kind: 'server-stream' as const,
    };
    const listed = (blockedMs: number) =>
      logged(
        [{ ...stream, reads: undefined, response: undefined, streamedBytes: 5000, blockedMs }],
        400,
      ).recent.map(({ tookMs, responseBytes }) => [tookMs, responseBytes]);
    assert.deepEqual([listed(250), listed(350)], [[[150, 5000]], []]);
  });

  it('over --warning-apply-duration -> logs only reads, since apply logs slow writes', () => {
    const { logger, slowReads } = logged(Object.values(CALLS), 101);
    const common = { took: '101ms', 'expected-duration': '100ms' };
    assert.equal(slowReads, 2);
    assert.deepEqual(logger.lines, [
      {
        level: 'warn',
        message: 'apply request took too long',
        fields: {
          ...common,
          prefix: 'read-only range ',
          request: 'key:"k" ',
          response: 'range_response_count:1 size:16',
        },
      },
      {
        level: 'warn',
        message: 'apply request took too long',
        fields: {
          ...common,
          prefix: 'read-only txn ',
          request: 'success:<request_range:<key:"k" > > ',
          response: 'responses:<range_response_count:0> size:6',
        },
      },
    ]);
  });

  it('over --warning-unary-request-duration -> logs "request stats" with the fields of etcd', () => {
    const { logger } = logged(Object.values(CALLS), 301);
    const stats = logger.lines.filter(({ message }) => message === 'request stats');
    const numbers = stats.map(({ fields }) => [
      fields['request count'],
      fields['request size'],
      fields['response count'],
      fields['response size'],
      fields['request content'],
    ]);
    assert.deepEqual(numbers, [
      [0, 3, 5, 16, 'key:"k" '],
      [1, 12, 0, 0, 'key:"k" value_size:7 '],
      [0, 3, 3, 2, 'key:"k" '],
      [1, 7, 0, 6, 'success:<request_range:<key:"k" > > '],
      [-1, -1, -1, -1, ''],
    ]);
    assert.deepEqual(Object.keys(stats[0]?.fields ?? {}).slice(0, 4), [
      'start time',
      'time spent',
      'remote',
      'response type',
    ]);
  });

  it('RECORDS-I5: over REPEATED_LINES_MAX a second -> counts all, logs the slowest of the rest', () => {
    const range = { ...CALLS['range'], startMs: 40 };
    const many = Array.from({ length: REPEATED_LINES_MAX + 5 }, () => CALLS['range']);
    const { logger, slowReads } = logged([...many, range, CALLS['put'], CALLS['readTxn']], 301);
    assert.equal(slowReads, REPEATED_LINES_MAX + 7);
    const [reads, stats] = ['apply request took too long', 'request stats'].map((text) =>
      logger.lines.filter(({ message }) => message === text),
    );
    assert.equal(reads?.length, REPEATED_LINES_MAX + 1);
    const { fields } = reads?.at(-1) ?? {};
    assert.equal(fields?.['took'], '311ms');
    assert.equal(fields?.['not-logged-before'], 6);
    assert.deepEqual(fields?.['not-logged-kinds'], { range: 5, txn: 1 });
    assert.equal(stats?.length, REPEATED_LINES_MAX + 1);
    assert.deepEqual(stats?.at(-1)?.fields['not-logged-kinds'], {
      [Range.path]: 5,
      [Put.path]: 1,
      [Txn.path]: 1,
    });
  });

  it('GRPC-I10: a suppressed call is logged after its response was overwritten', () => {
    const page = RangeResponse.encode(RangeResponse.create({ count: 5 }));
    const range = { ...CALLS['range'], response: [page] };
    const calls = Array.from({ length: REPEATED_LINES_MAX + 1 }, () => range);
    const { logger } = logged(calls, 301, false, () => page.fill(0xff));
    assert.equal(logger.lines.length, 2 * calls.length);
    assert.equal(logger.lines.at(-1)?.fields['response count'], 5);
  });

  it('fast calls are logged only at debug level', () => {
    assert.deepEqual(logged(Object.values(CALLS), 100).logger.lines, []);
    const { lines } = logged(Object.values(CALLS), 0, true).logger;
    assert.deepEqual(
      lines.map(({ level }) => level),
      Object.keys(CALLS).map(() => 'debug'),
    );
  });

  it('a response over COUNTED_RESPONSE_BYTES_MAX -> logs its size, but no key count', () => {
    const chunks = [new Uint8Array(COUNTED_RESPONSE_BYTES_MAX), Uint8Array.of(1)];
    const { lines } = logged([{ ...CALLS['range'], response: chunks }], 400).logger;
    assert.equal(lines[0]?.fields['response'], `size:${COUNTED_RESPONSE_BYTES_MAX + 1}`);
    assert.equal(lines[1]?.fields['response count'], -1);
  });

  it('does not throw on a malformed request, a failed call or a stream', () => {
    const failure = { code: 'OutOfRange', message: 'compacted' } as const;
    const { request } = CALLS['range'] ?? {};
    const { lines } = logged(
      [
        { path: Range.path, request: Uint8Array.of(255) },
        { path: Range.path, request, failure, reads: 'range' },
        { path: Range.path, kind: 'bidi' },
      ],
      200,
    ).logger;
    assert.deepEqual(
      lines.map(({ fields }) => [fields['response'], fields['error']]),
      [['', 'compacted']],
    );
  });
});

describe('entryTexts', () => {
  it('formats the request with its ID, and the response size', () => {
    const put = { kind: 'put', request: PutRequest.create({ key, value }) } as const;
    const request = { ...put, id: 7n, identity: NOBODY };
    const header = ResponseHeader.create({ revision: 3 });
    assert.deepEqual(entryTexts(request, { response: PutResponse.create({ header }) }), {
      prefix: '',
      request: 'header:<ID:7 > put:<key:"k" value_size:7 >',
      response: 'size:4',
      error: undefined,
    });
  });
});
