import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type AuthStore, type Identity, NOBODY } from '../../../../src/auth/index.ts';
import { latin1 } from '../../../../src/base/bytes.ts';
import { Bucket } from '../../../../src/base/ports/backend.ts';
import { utf8Bytes } from '../../../../src/base/utf8.ts';
import { Lessor } from '../../../../src/lease/index.ts';
import { type KeyRequest, keyDenial } from '../../../../src/member/apply/key-permissions.ts';
import {
  AlarmRequest,
  AuthUserAddRequest,
  Compare,
  DeleteRangeRequest,
  Permission,
  PermissionType,
  PutRequest,
  RangeRequest,
  RequestOp,
  TxnRequest,
} from '../../../../src/pb/index.ts';
import { FakeAuthBuckets } from '../../../support/core/auth/fake-auth-buckets.ts';
import { attach, keyOfSlot, slotOf } from '../../../support/core/lease/key-slots.ts';
import { FakeBucket } from '../../../support/fakes/fake-bucket.ts';

const key = utf8Bytes;
const { READ, WRITE, READWRITE } = PermissionType;
const [OWN, FOREIGN, UNKNOWN] = [1n, 2n, 3n];

/**
 * User `u` may read prefix `r`, write prefix `w`, and do both on prefix `b`. It may write all keys
 * of lease `OWN`, but not all keys of lease `FOREIGN`.
 */
function setUp() {
  const auth: AuthStore = new FakeAuthBuckets().store();
  for (const name of ['root', 'u']) auth.addUser(AuthUserAddRequest.create({ name }));
  auth.addRole('role');
  const grants = [
    [READ, 'r'],
    [WRITE, 'w'],
    [READWRITE, 'b'],
  ] as const;
  for (const [permType, name] of grants) {
    const perm = Permission.create({ permType, key: key(name), rangeEnd: key(`${name}~`) });
    auth.grantPermission({ name: 'role', perm });
  }
  auth.grantRole({ user: 'u', role: 'role' });
  auth.grantRole({ user: 'root', role: 'root' });
  auth.enable();
  const lessor = new Lessor({ ttlSMin: 1 }, new FakeBucket(Bucket.lease), keyOfSlot);
  for (const [id, keys] of [
    [OWN, ['w', 'b']],
    [FOREIGN, ['b~', 'w1', 'x']],
  ] as const) {
    lessor.grant(id, 100, 0);
    for (const name of keys) attach(lessor, id, name);
  }
  const user: Identity = { username: 'u', revision: auth.revision };
  return { auth, lessor, user };
}

const put = (name: string, more: Partial<PutRequest> = {}): PutRequest =>
  PutRequest.create({ key: key(name), ...more });
const range = (name: string, end = ''): RangeRequest =>
  RangeRequest.create({ key: key(name), rangeEnd: key(end) });
const deletion = (name: string, end = '', prevKv = false): DeleteRangeRequest =>
  DeleteRangeRequest.create({ key: key(name), rangeEnd: key(end), prevKv });
const compare = (name: string, end = ''): Compare =>
  Compare.create({ key: key(name), rangeEnd: key(end) });
const op = (fields: Partial<RequestOp>): RequestOp => RequestOp.create(fields);
const txn = (fields: Partial<TxnRequest>): TxnRequest => TxnRequest.create(fields);

const TABLE: [string, KeyRequest, isAllowed: boolean][] = [
  ['a put', { kind: 'put', request: put('w') }, true],
  ['a put without permission', { kind: 'put', request: put('x') }, false],
  ['a put on a read-only key', { kind: 'put', request: put('r') }, false],
  [
    'a put with prev_kv on a write-only key',
    { kind: 'put', request: put('w', { prevKv: true }) },
    false,
  ],
  [
    'a put with prev_kv on a read-write key',
    { kind: 'put', request: put('b', { prevKv: true }) },
    true,
  ],
  [
    'a put with a lease whose keys are all writable',
    { kind: 'put', request: put('w', { lease: OWN }) },
    true,
  ],
  [
    'a put with a lease that has unwritable keys',
    { kind: 'put', request: put('w', { lease: FOREIGN }) },
    false,
  ],
  ['a put with an unknown lease', { kind: 'put', request: put('w', { lease: UNKNOWN }) }, true],
  ['a deletion', { kind: 'deleteRange', request: deletion('w', 'w1') }, true],
  [
    'a deletion beyond the permitted range',
    { kind: 'deleteRange', request: deletion('w', 'x') },
    false,
  ],
  [
    'a deletion with prev_kv of write-only keys',
    { kind: 'deleteRange', request: deletion('w', 'w1', true) },
    false,
  ],
  [
    'a deletion with prev_kv of read-write keys',
    { kind: 'deleteRange', request: deletion('b', 'b1', true) },
    true,
  ],
  ['the revocation of a lease', { kind: 'leaseRevoke', request: { ID: OWN } }, true],
  [
    'revoking a lease with unwritable keys',
    { kind: 'leaseRevoke', request: { ID: FOREIGN } },
    false,
  ],
  ['revoking an unknown lease', { kind: 'leaseRevoke', request: { ID: UNKNOWN } }, true],
  ['an empty txn', { kind: 'txn', request: txn({}) }, true],
  ['a permitted compare', { kind: 'txn', request: txn({ compare: [compare('r', 'r1')] }) }, true],
  [
    'a compare on a write-only key',
    { kind: 'txn', request: txn({ compare: [compare('w')] }) },
    false,
  ],
  [
    'a txn of permitted operations',
    {
      kind: 'txn',
      request: txn({
        success: [op({ requestPut: put('w') }), op({ requestRange: range('r') })],
        failure: [op({ requestDeleteRange: deletion('w') }), op({})],
      }),
    },
    true,
  ],
  [
    'a forbidden put in the success branch',
    { kind: 'txn', request: txn({ success: [op({ requestPut: put('x') })] }) },
    false,
  ],
  [
    'a forbidden put in the failure branch',
    { kind: 'txn', request: txn({ failure: [op({ requestPut: put('x') })] }) },
    false,
  ],
  [
    'a forbidden range in a branch',
    { kind: 'txn', request: txn({ failure: [op({ requestRange: range('w') })] }) },
    false,
  ],
  [
    'a forbidden deletion in a branch',
    { kind: 'txn', request: txn({ success: [op({ requestDeleteRange: deletion('w', '\0') })] }) },
    false,
  ],
  [
    'a forbidden nested compare',
    {
      kind: 'txn',
      request: txn({ success: [op({ requestTxn: txn({ compare: [compare('w')] }) })] }),
    },
    false,
  ],
  [
    'a forbidden nested put',
    {
      kind: 'txn',
      request: txn({
        failure: [op({ requestTxn: txn({ success: [op({ requestPut: put('x') })] }) })],
      }),
    },
    false,
  ],
  ['a request without keys', { kind: 'alarm', request: AlarmRequest.create() }, true],
];

describe('key permissions', () => {
  for (const [name, request, isAllowed] of TABLE) {
    it(`APPLY-I9: ${name} -> ${isAllowed ? 'allowed' : 'denied unless root or auth off'}`, () => {
      const { auth, lessor, user } = setUp();
      const code = (identity: Identity): string | undefined =>
        keyDenial(request, identity, { auth, lessor })?.code;
      assert.equal(code(user), isAllowed ? undefined : 'AUTH_PERMISSION_DENIED');
      assert.equal(code(auth.root), undefined);
      auth.disable();
      assert.equal(code(NOBODY), undefined);
    });
  }

  it("APPLY-I9: a lease's keys are not scanned if one permission covers their whole range", (t) => {
    const { auth, lessor, user } = setUp();
    const ID = 9n;
    lessor.grant(ID, 100, 0);
    const code = () =>
      keyDenial({ kind: 'leaseRevoke', request: { ID } }, user, { auth, lessor })?.code;
    const scans = t.mock.method(lessor, 'unsortedKeys').mock;
    for (const name of ['w5', 'w', 'w}']) attach(lessor, ID, name);
    assert.deepEqual([code(), scans.callCount()], [undefined, 0]);
    // These keys are just outside the permission. After they are detached, the lease's key bounds
    // stay too wide, which must not cause a denial.
    for (const name of ['w~', 'v']) {
      const [lease, outside] = [ID + BigInt(name.length), key(name)];
      const request = { kind: 'leaseRevoke', request: { ID: lease } } as const;
      lessor.grant(lease, 100, 0);
      for (const one of [key('w1'), outside, key('w2')]) attach(lessor, lease, latin1(one));
      assert.equal(keyDenial(request, user, { auth, lessor })?.code, 'AUTH_PERMISSION_DENIED');
      lessor.detach(slotOf(latin1(outside)));
      assert.equal(keyDenial(request, user, { auth, lessor }), undefined);
    }
  });

  it('APPLY-I9: anonymous and stale identities are denied, except to revoke an empty lease', () => {
    const { auth, lessor, user } = setUp();
    lessor.grant(9n, 100, 0);
    const code = (request: KeyRequest, identity: Identity): string | undefined =>
      keyDenial(request, identity, { auth, lessor })?.code;
    assert.equal(code({ kind: 'put', request: put('w') }, NOBODY), 'AUTH_USER_EMPTY');
    assert.equal(code({ kind: 'leaseRevoke', request: { ID: 9n } }, NOBODY), undefined);
    auth.addRole('another');
    assert.equal(code({ kind: 'put', request: put('w') }, user), 'AUTH_OLD_REVISION');
    const root = { username: 'root', revision: 1 };
    assert.equal(code({ kind: 'put', request: put('w') }, root), 'AUTH_OLD_REVISION');
    // The leader revokes expired leases as root, even if the auth revision has changed meanwhile.
    assert.equal(code({ kind: 'leaseRevoke', request: { ID: FOREIGN } }, root), undefined);
  });
});
