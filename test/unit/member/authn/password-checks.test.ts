import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import * as fc from 'fast-check';
import {
  KNOWN_PASSWORDS_MAX,
  PasswordChecks,
} from '../../../../src/member/authn/password-checks.ts';
import { PASSWORDS_WAITING_MAX } from '../../../../src/member/authn/passwords.ts';

/** PasswordChecks with a fake bcrypt: a run takes one turn, and a hash is the password itself. */
function setUp(concurrency = 1) {
  const bcrypt = {
    concurrency,
    runs: 0,
    hash: (password: string) => Promise.resolve(password),
    async matches(password: string, hash: Uint8Array | undefined): Promise<boolean> {
      await turn();
      this.runs++;
      return hash !== undefined && Buffer.from(hash).toString() === password;
    },
  };
  const checks = new PasswordChecks(bcrypt);
  const login = (name: string, password: string, stored?: string, caller = { cancelled: false }) =>
    checks.check(
      { name, password, hash: stored === undefined ? undefined : Buffer.from(stored) },
      caller,
    );
  return { bcrypt, login };
}

const times = <T>(length: number, make: (text: string) => Promise<T>): Promise<T[]> =>
  Promise.all(Array.from({ length }, (_, n) => make(String(n))));

describe('password checks: the cache', () => {
  it('API-I20: a valid password is cached per hash; a wrong one runs bcrypt every time', async () => {
    const { bcrypt, login } = setUp();
    for (let n = 0; n < 3; n++) assert.equal(await login('u', 'a', 'a'), true);
    assert.equal(bcrypt.runs, 1);
    for (const stored of ['b', 'b', undefined]) assert.equal(await login('u', 'a', stored), false);
    assert.equal(await login('u', 'a', 'a'), true);
    assert.equal(bcrypt.runs, 4);
  });

  it('API-I20: concurrent logins with the same credentials share one bcrypt run', async () => {
    for (const stored of ['a', 'b', undefined]) {
      const { bcrypt, login } = setUp();
      const results = await times(100, () => login('u', 'a', stored));
      assert.deepEqual([new Set(results), bcrypt.runs], [new Set([stored === 'a']), 1]);
    }
  });

  it('more than KNOWN_PASSWORDS_MAX users -> the oldest cache entry is evicted', async () => {
    const { bcrypt, login } = setUp();
    await login('first', 'a', 'a');
    await times(KNOWN_PASSWORDS_MAX, (name) => login(name, 'a', 'a'));
    await login('0', 'a', 'a');
    assert.equal(bcrypt.runs, KNOWN_PASSWORDS_MAX + 1);
    await login('first', 'a', 'a');
    assert.equal(bcrypt.runs, KNOWN_PASSWORDS_MAX + 2);
  });

  it('bcrypt fails -> its error, which is not cached', async () => {
    const { bcrypt, login } = setUp();
    const matches = bcrypt.matches.bind(bcrypt);
    bcrypt.matches = () => Promise.reject(new Error('stopped'));
    for (const stored of ['a', undefined]) await assert.rejects(login('u', 'a', stored), /stopped/);
    bcrypt.matches = matches;
    assert.equal(await login('u', 'a', 'a'), true);
  });
});

describe('password checks: failing logins', () => {
  let guesses = 0;
  for (const [what, credentialsOf] of Object.entries<(n: string) => [string, string, string?]>({
    'many unknown users': (n) => [n, 'a'],
    'many passwords of one user': () => ['u', String(guesses++), 'a'],
    'many users that repeat an old password': (n) => [n, 'old', 'a'],
  })) {
    it(`API-I21: ${what} do not delay a valid login`, async () => {
      const { bcrypt, login } = setUp();
      await times(100, (n) => login(...credentialsOf(n)));
      const storm = times(100, (n) => login(...credentialsOf(n)));
      assert.equal(await login('root', 'a', 'a'), true);
      assert.ok(bcrypt.runs <= 103, `${bcrypt.runs} runs`);
      assert.deepEqual(new Set(await storm), new Set([false]));
    });
  }

  it('API-I21: the timing of rejections does not depend on which users exist', async () => {
    const logins = fc.array(fc.tuple(fc.nat(4), fc.nat(3), fc.boolean()), { maxLength: 30 });
    const property = fc.property(logins, fc.nat(31), fc.nat(2), async (all, users, extra) => {
      const rejectionTimes = async (existing: number): Promise<number[]> => {
        const { bcrypt, login } = setUp(1 + extra);
        const results = [];
        for (const [user, password, isLater] of all) {
          if (isLater) await turn();
          const stored = (existing >> user) % 2 === 1 ? 'right' : undefined;
          results.push(login(String(user), String(password), stored).then(() => bcrypt.runs));
        }
        return Promise.all(results);
      };
      assert.deepEqual(await rejectionTimes(users), await rejectionTimes(0));
    });
    await fc.assert(property, { numRuns: 300 });
  });

  it('API-I21: later valid logins do not delay a rejection, whether or not its user exists', async () => {
    for (const stored of ['right', undefined]) {
      const { bcrypt, login } = setUp();
      void login('first', 'a', 'a');
      const rejection = login('u', 'wrong', stored).then(() => bcrypt.runs);
      await times(50, (name) => login(name, 'a', 'a'));
      assert.equal(await rejection, 2);
    }
  });

  it('API-I22: bcrypt is skipped for logins whose callers have all cancelled', async () => {
    const { bcrypt, login } = setUp();
    const caller = { cancelled: false };
    const gone = times(100, (name) => login(name, 'a', 'a', caller));
    const shared = login('99', 'a', 'a');
    caller.cancelled = true;
    await gone;
    assert.deepEqual([await shared, bcrypt.runs], [true, 2]);
  });

  it('PASSWORDS_WAITING_MAX logins wait -> the oldest fails, and a valid one succeeds', async () => {
    const { login } = setUp();
    const caller = { cancelled: false };
    const oldest = assert.rejects(login('oldest', 'a'), { code: 'SERVER_TOO_MANY_REQUESTS' });
    const storm = times(PASSWORDS_WAITING_MAX - 1, (name) => login(name, 'a', undefined, caller));
    assert.equal(await login('root', 'a', 'a'), true);
    caller.cancelled = true;
    await Promise.all([oldest, storm]);
  });
});
