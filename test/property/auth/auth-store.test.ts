/** Compares the auth store with a reference model: plain lists, searched for each query. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { AuthError, type AuthStore } from '../../../src/auth/index.ts';
import { fromLatin1 } from '../../../src/base/bytes.ts';
import {
  AuthUserAddRequest,
  AuthUserChangePasswordRequest,
  Permission,
  PermissionType,
} from '../../../src/pb/index.ts';
import { AuthModel } from '../../support/core/auth/auth-model.ts';
import { FakeAuthBuckets } from '../../support/core/auth/fake-auth-buckets.ts';

const SEED = Number(process.env['SEED'] ?? 20261120);
const KEYS = ['a', 'b', 'c', 'd'];

const user = fc.constantFrom('root', 'u', 'v');
const role = fc.constantFrom('root', 'r', 's');
const key = fc.constantFrom(...KEYS);
const rangeEnd = fc.constantFrom('', '\0', ...KEYS);
const permType = fc.constantFrom(0, 1, 2);
const step = fc.oneof(
  fc.record({ do: fc.constantFrom('addUser', 'deleteUser', 'changePassword'), user }),
  fc.record({ do: fc.constantFrom('addRole' as const, 'deleteRole' as const), role }),
  fc.record({ do: fc.constantFrom('grant' as const, 'revoke' as const), user, role }),
  fc.record({ do: fc.constant('permit' as const), role, key, rangeEnd, permType }),
  fc.record({ do: fc.constant('forbid' as const), role, key, rangeEnd }),
  fc.record({ do: fc.constantFrom('enable' as const, 'disable' as const) }),
  fc.record({ do: fc.constant('restart' as const) }),
);
type Step = typeof step extends fc.Arbitrary<infer T> ? T : never;

class Run {
  readonly #buckets = new FakeAuthBuckets();
  readonly #model = new AuthModel();
  #auth: AuthStore = this.#buckets.store();
  allowed = 0;

  play(steps: readonly Step[]): void {
    for (const one of steps) {
      const expected = one.do === 'restart' || this.#model.perform(one) !== 'refused';
      assert.equal(this.#perform(one), expected, JSON.stringify(one));
      this.#auth.checkInvariants();
      this.#compare();
    }
  }

  #perform(one: Step): boolean {
    try {
      this.#execute(one);
      return true;
    } catch (error) {
      if (error instanceof AuthError) return false;
      throw error;
    }
  }

  #execute(one: Step): void {
    const auth = this.#auth;
    switch (one.do) {
      case 'addUser':
        return auth.addUser(AuthUserAddRequest.create({ name: one.user }));
      case 'deleteUser':
        return auth.deleteUser(one.user);
      case 'changePassword':
        return auth.changePassword(AuthUserChangePasswordRequest.create({ name: one.user }));
      case 'addRole':
        return auth.addRole(one.role);
      case 'deleteRole':
        return auth.deleteRole(one.role);
      case 'grant':
        return auth.grantRole({ user: one.user, role: one.role });
      case 'revoke':
        return auth.revokeRole({ name: one.user, role: one.role });
      case 'permit': {
        const perm = Permission.create({ permType: one.permType, ...bytesOf(one) });
        return auth.grantPermission({ name: one.role, perm });
      }
      case 'forbid':
        return auth.revokePermission({ role: one.role, ...bytesOf(one) });
      case 'enable':
        return auth.enable();
      case 'disable':
        return auth.disable();
      case 'restart':
        this.#auth = this.#buckets.store();
    }
  }

  #compare(): void {
    const [auth, model] = [this.#auth, this.#model];
    assert.equal(auth.isEnabled, model.isEnabled);
    assert.equal(auth.revision, model.revision);
    assert.deepEqual(auth.users(), [...model.users].sort());
    assert.deepEqual(auth.roles(), [...model.roles].sort());
    for (const name of auth.roles()) {
      if (name !== 'root') this.#comparePermissions(name);
    }
    for (const name of auth.users()) this.#compareAccess(name);
  }

  #comparePermissions(name: string): void {
    const expected = this.#model
      .permissions(name)
      .sort((a, b) => (a.key < b.key ? -1 : Number(a.key > b.key)));
    assert.deepEqual(
      this.#auth.permissionsOf(name),
      expected.map((one) => Permission.create({ permType: one.permType, ...bytesOf(one) })),
    );
  }

  #compareAccess(name: string): void {
    const access = this.#auth.keyAccess({ username: name, revision: this.#auth.revision });
    for (const queried of KEYS) {
      const range = bytesOf({ key: queried, rangeEnd: '' });
      const mayRead = access.readDenial(range) === undefined;
      const mayWrite = access.writeDenial(range) === undefined;
      assert.equal(
        mayRead,
        this.#model.may(name, queried, PermissionType.READ),
        `${name} ${queried}`,
      );
      assert.equal(mayWrite, this.#model.may(name, queried, PermissionType.WRITE));
      if (this.#auth.isEnabled && mayRead) this.allowed += 1;
    }
    const isRoot = this.#auth.adminDenial({ username: name, revision: 1 }) === undefined;
    assert.equal(isRoot, !this.#model.isEnabled || this.#model.holds(name, 'root'));
  }
}

function bytesOf(range: { key: string; rangeEnd: string }): {
  key: Uint8Array;
  rangeEnd: Uint8Array;
} {
  return { key: fromLatin1(range.key), rangeEnd: fromLatin1(range.rangeEnd) };
}

describe('auth store against a reference model', () => {
  it('AUTH-I5: results, users, roles and permissions match after any commands and restarts', async () => {
    let allowed = 0;
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 120, size: 'max' }), (steps) => {
        const run = new Run();
        run.play(steps);
        allowed += run.allowed;
      }),
      { seed: SEED, numRuns: 200 },
    );
    assert.ok(allowed > 1000, `${allowed} keys could be read while auth was on`);
  });
});
