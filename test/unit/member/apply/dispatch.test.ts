import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { NOBODY } from '../../../../src/auth/index.ts';
import { Bucket } from '../../../../src/base/ports/backend.ts';
import { runSteps } from '../../../../src/base/steps.ts';
import { Lessor } from '../../../../src/lease/index.ts';
import {
  alarmRejection,
  applyRequest,
  bypassesNoSpace,
} from '../../../../src/member/apply/dispatch.ts';
import type { ReplicatedState } from '../../../../src/member/apply/replicated-state.ts';
import type { AnyRequest } from '../../../../src/member/apply/requests.ts';
import { Alarms } from '../../../../src/member/cluster/alarms.ts';
import { REVISION_MAX } from '../../../../src/mvcc/index.ts';
import {
  AlarmRequest,
  AlarmType,
  CompactionRequest,
  DeleteRangeRequest,
  Lease,
  LeaseGrantRequest,
  LeaseRevokeRequest,
  PutRequest,
  RangeRequest,
  RequestOp,
  TxnRequest,
} from '../../../../src/pb/index.ts';
import { keyOfSlot } from '../../../support/core/lease/key-slots.ts';
import { FakeBucket } from '../../../support/fakes/fake-bucket.ts';

const put = RequestOp.create({ requestPut: PutRequest.create({}) });
const range = RequestOp.create({ requestRange: RangeRequest.create({}) });
const nested = RequestOp.create({ requestTxn: TxnRequest.create({ failure: [put] }) });

/** Whether etcd 3.7.1 rejects a request while NOSPACE is active, and while CORRUPT is. */
const TABLE: [string, AnyRequest, boolean, boolean][] = [
  ['put', { kind: 'put', request: PutRequest.create({}) }, true, true],
  ['delete', { kind: 'deleteRange', request: DeleteRangeRequest.create({}) }, false, true],
  ['txn of ranges', { kind: 'txn', request: TxnRequest.create({ success: [range] }) }, false, true],
  [
    'txn with a put',
    { kind: 'txn', request: TxnRequest.create({ failure: [range, put] }) },
    true,
    true,
  ],
  [
    'txn with a nested put',
    { kind: 'txn', request: TxnRequest.create({ success: [nested] }) },
    true,
    true,
  ],
  ['compaction', { kind: 'compaction', request: CompactionRequest.create({}) }, false, true],
  ['lease grant', { kind: 'leaseGrant', request: LeaseGrantRequest.create({}) }, true, true],
  ['lease revoke', { kind: 'leaseRevoke', request: LeaseRevokeRequest.create({}) }, false, true],
  ['alarm', { kind: 'alarm', request: AlarmRequest.create({}) }, false, false],
  ['cluster version', { kind: 'clusterVersionSet', request: { ver: '3.6.0' } }, false, false],
];

describe('alarm gate', () => {
  for (const [name, request, noSpace, corrupt] of TABLE) {
    it(`APPLY-I3: ${name} -> NOSPACE and CORRUPT allow or reject it as in etcd`, () => {
      const errorCode = (type: AlarmType): string | undefined => {
        const alarms = new Alarms({ put: () => undefined, remove: () => undefined });
        alarms.activate(5n, type);
        return alarmRejection(request, { alarms, cluster: { version: '3.7.0' } })?.code;
      };
      assert.equal(errorCode(AlarmType.NOSPACE), noSpace ? 'SERVER_NO_SPACE' : undefined);
      assert.equal(errorCode(AlarmType.CORRUPT), corrupt ? 'SERVER_CORRUPT' : undefined);
    });
  }
});

describe('nested puts during NOSPACE', () => {
  const txn = (fields: Partial<TxnRequest>): AnyRequest => ({
    kind: 'txn',
    request: TxnRequest.create(fields),
  });

  for (const [version, isApplied] of [
    [undefined, true],
    ['3.0.0', true],
    ['3.5.0', true],
    ['3.6.0', true],
    ['3.7.0', false],
  ] as const) {
    it(`APPLY-I3: cluster version ${version ?? 'unknown'} -> ${isApplied ? 'applied, unless a put is not nested' : 'rejected'}`, () => {
      const alarms = new Alarms({ put: () => undefined, remove: () => undefined });
      const state = { alarms, cluster: { version } };
      const onlyNested = txn({ success: [range, nested] });
      assert.equal(bypassesNoSpace(onlyNested, state), false);
      alarms.activate(5n, AlarmType.NOSPACE);
      assert.equal(bypassesNoSpace(onlyNested, state), isApplied);
      assert.equal(bypassesNoSpace(txn({ success: [range] }), state), false);
      assert.equal(
        alarmRejection(onlyNested, state)?.code,
        isApplied ? undefined : 'SERVER_NO_SPACE',
      );
      for (const mixed of [{ success: [nested, put] }, { success: [nested], failure: [put] }])
        assert.equal(alarmRejection(txn(mixed), state)?.code, 'SERVER_NO_SPACE');
      alarms.activate(5n, AlarmType.CORRUPT);
      assert.equal(alarmRejection(onlyNested, state)?.code, 'SERVER_CORRUPT');
    });
  }
});

describe('lease checkpoints in the log', () => {
  for (const [version, isPersisted] of [
    [undefined, false],
    ['3.5.0', false],
    ['3.6.0', true],
    ['3.7.0', true],
  ] as const) {
    it(`cluster version ${version ?? 'unknown'} -> ${isPersisted ? 'saved' : 'not saved'}`, () => {
      const bucket = new FakeBucket(Bucket.lease);
      const lessor = new Lessor({ ttlSMin: 1 }, bucket, keyOfSlot);
      lessor.grant(7n, 1000, 0);
      const state = {
        lessor,
        cluster: { version },
        alarms: new Alarms({ put: () => undefined, remove: () => undefined }),
        auth: { isEnabled: false },
        store: { currentRevision: 1 },
      } as unknown as ReplicatedState;
      const request = { checkpoints: [{ ID: 7n, remainingTTL: 700 }] };
      const logged = { kind: 'leaseCheckpoint', request, id: 1n, identity: NOBODY } as const;
      const result = applyRequest(logged, state, {
        index: 5,
        nowMs: 0,
        isAwaited: true,
        hashPassword: () => assert.fail(),
      });
      const { error } = 'next' in result ? runSteps(result) : result;
      const [row = new Uint8Array()] = bucket.rows.values();
      assert.deepEqual([error, lessor.isCheckpointed(7n)], [undefined, true]);
      assert.equal(Lease.decode(row).remainingTTL, isPersisted ? 700 : 0);
    });
  }
});

it('at the highest revision, a request that could raise it is rejected', () => {
  const state = {
    alarms: { isActive: () => false },
    auth: { isEnabled: false },
    store: { currentRevision: REVISION_MAX },
  } as unknown as ReplicatedState;
  const context = { index: 1, nowMs: 0, isAwaited: true, hashPassword: () => assert.fail() };
  for (const [name, request] of TABLE) {
    if (!['put', 'deleteRange', 'txn', 'leaseRevoke'].includes(request.kind)) continue;
    const outcome = applyRequest({ ...request, id: 0n, identity: NOBODY }, state, context);
    assert.equal('error' in outcome && outcome.error?.code, 'SERVER_REVISION_MAX', name);
  }
});
