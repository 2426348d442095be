import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { fromLatin1 } from '../../../../src/base/bytes.ts';
import type { AnyRequest, LoggedRequest } from '../../../../src/member/apply/requests.ts';
import {
  AuthRoleAddRequest,
  AuthRoleGrantPermissionRequest,
  AuthUserAddRequest,
  InternalAuthenticateRequest,
  Permission,
  PermissionType,
  PutRequest,
  RangeRequest,
} from '../../../../src/pb/index.ts';
import { type AuthCall, type AuthRun, checkAuth } from '../../../sim/check/auth.ts';

const ROOT = { username: 'root', revision: 100 };
const perm = Permission.create({ key: fromLatin1('a'), permType: PermissionType.READWRITE });

function hashed(name: string): AuthUserAddRequest {
  const hashedPassword = Buffer.from(`${name}0`).toString('base64');
  return AuthUserAddRequest.create({ name, hashedPassword });
}

/** Entries 1 to 9: ann may do everything with key a, and has a token. The auth revision is 8 then. */
const BEGINNING: readonly AnyRequest[] = [
  { kind: 'authUserAdd', request: hashed('root') },
  { kind: 'authUserGrantRole', request: { user: 'root', role: 'root' } },
  { kind: 'authUserAdd', request: hashed('ann') },
  { kind: 'authRoleAdd', request: AuthRoleAddRequest.create({ name: 'r' }) },
  {
    kind: 'authRoleGrantPermission',
    request: AuthRoleGrantPermissionRequest.create({ name: 'r', perm }),
  },
  { kind: 'authUserGrantRole', request: { user: 'ann', role: 'r' } },
  { kind: 'authUserAdd', request: hashed('bob') },
  { kind: 'authEnable', request: {} },
  {
    kind: 'authenticate',
    request: InternalAuthenticateRequest.create({ name: 'ann', simpleToken: 'token' }),
  },
];
const REVISION = 8;
const TOKEN = 'token.8';

function logged(entry: AnyRequest, identity = ROOT): LoggedRequest {
  return { ...entry, identity, id: 1n };
}

function rules(run: Partial<AuthRun>, ...more: LoggedRequest[]): string[] {
  const all = [...BEGINNING.map((entry) => logged(entry)), ...more];
  const requests = all.map((entry, at) => ({ index: at + 1, logged: entry }));
  const checks = checkAuth({ revisions: [], calls: [], seen: [], ...run, requests });
  return checks.violations.map(({ rule }) => rule);
}

function put(key: string, username: string, revision = REVISION): LoggedRequest {
  const request = PutRequest.create({ key: fromLatin1(key) });
  return logged({ kind: 'put', request }, { username, revision });
}

/** Entry 10 has changed a key. */
const DONE = { revisions: [{ revision: 2, index: 10, changes: [] }] };

function read(key: string, isAllowed: boolean, token: string | undefined = TOKEN): AuthCall {
  const request = RangeRequest.create({ key: fromLatin1(key) });
  return { asked: { kind: 'range', request }, token, isAllowed, from: 9, to: 10 };
}

describe('auth check', () => {
  it('accepts a permitted write that was applied, and a forbidden write that was not', () => {
    assert.deepEqual(rules(DONE, put('a', 'ann')), []);
    assert.deepEqual(rules({}, put('b', 'ann')), []);
  });

  it('reports auth-widened if a write without a current permission was applied', () => {
    assert.deepEqual(rules(DONE, put('b', 'ann')), ['auth-widened']);
    assert.deepEqual(rules(DONE, put('a', 'bob')), ['auth-widened']);
    assert.deepEqual(rules(DONE, put('a', 'ann', REVISION - 1)), ['auth-widened']);
    assert.deepEqual(rules(DONE, put('a', '', 0)), ['auth-widened']);
  });

  it('reports auth-narrowed if a permitted write was not applied', () => {
    assert.deepEqual(rules({}, put('a', 'ann')), ['auth-narrowed']);
  });

  it("reports auth-calls if a read is allowed or denied contrary to the user's permissions", () => {
    const good = [read('a', true), read('b', false)];
    assert.deepEqual(rules({ calls: good }), []);
    const bad = [read('b', true), read('a', false), read('a', true, 'another')];
    assert.deepEqual(rules({ calls: bad }), Array(3).fill('auth-calls'));
  });

  it("reports auth-calls if a token is accepted after its user's password has changed", () => {
    const request = { name: 'ann', password: '', hashedPassword: '' };
    const change = logged({ kind: 'authUserChangePassword', request });
    const late = { ...read('a', true), from: 10, to: 11 };
    assert.deepEqual(rules({ calls: [read('a', true)] }, change), []);
    assert.deepEqual(rules({ calls: [late] }, change), ['auth-calls']);
  });

  it('reports auth-calls if a login succeeds with a wrong password', () => {
    const login = (password: string): AuthCall => ({
      ...read('a', true, undefined),
      asked: { kind: 'login', name: 'ann', password },
    });
    assert.deepEqual(rules({ calls: [login('ann0')] }), []);
    assert.deepEqual(rules({ calls: [login('ann1')] }), ['auth-calls']);
  });

  it('reports auth-state if a member stores other users than expected', () => {
    const seen = [{ member: 'm1', index: 9, text: '[]' }];
    assert.deepEqual(rules({ seen }), ['auth-state']);
  });
});
