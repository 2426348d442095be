import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Passwords } from '../../../../src/server/authn/passwords.ts';
import { KNOWN_PASSWORDS_MAX, KnownPasswords } from '../../../../src/server/authn/passwords.ts';

/** Answers a turn later, and counts the questions. */
class SlowPasswords implements Passwords {
  looks = 0;

  hash(password: string): Promise<string> {
    return Promise.resolve(password);
  }

  async matches(password: string, stored: Uint8Array | undefined): Promise<boolean> {
    this.looks++;
    await new Promise((resolve) => setImmediate(resolve));
    return stored !== undefined && Buffer.from(stored).toString() === `hash of ${password}`;
  }
}

const hashOf = (password: string): Uint8Array => Buffer.from(`hash of ${password}`);

describe('known passwords', () => {
  it('API-I20: found good once -> good at once, for as long as the user has that hash', async () => {
    const slow = new SlowPasswords();
    const known = new KnownPasswords(slow);
    for (let n = 0; n < 3; n++) assert.equal(await known.matches('a', hashOf('a')), true);
    assert.equal(slow.looks, 1);
    assert.equal(await known.matches('a', hashOf('b')), false);
    assert.equal(await known.matches('a', undefined), false);
    assert.equal(slow.looks, 3);
  });

  it('API-I20: many at a time -> one look for each password', async () => {
    const slow = new SlowPasswords();
    const known = new KnownPasswords(slow);
    const asked = Array.from({ length: 100 }, (_, n) =>
      known.matches(n % 2 === 0 ? 'a' : 'wrong', hashOf('a')),
    );
    const good = (await Promise.all(asked)).filter(Boolean).length;
    assert.deepEqual([good, slow.looks], [50, 2]);
  });

  it('API-I20: a wrong password -> looked at each time, and the right one stays known', async () => {
    const slow = new SlowPasswords();
    const known = new KnownPasswords(slow);
    await known.matches('a', hashOf('a'));
    for (let n = 0; n < 3; n++) assert.equal(await known.matches('b', hashOf('a')), false);
    assert.equal(await known.matches('a', hashOf('a')), true);
    assert.equal(slow.looks, 4);
  });

  it('more than KNOWN_PASSWORDS_MAX users -> the first is looked at again', async () => {
    const slow = new SlowPasswords();
    const known = new KnownPasswords(slow);
    const all = Array.from({ length: KNOWN_PASSWORDS_MAX + 1 }, (_, n) => String(n));
    await Promise.all(all.map((password) => known.matches(password, hashOf(password))));
    await known.matches('1', hashOf('1'));
    assert.equal(slow.looks, KNOWN_PASSWORDS_MAX + 1);
    await known.matches('0', hashOf('0'));
    assert.equal(slow.looks, KNOWN_PASSWORDS_MAX + 2);
  });

  it('a look that fails -> its error, and the next one looks again', async () => {
    const slow = new SlowPasswords();
    const matches = slow.matches.bind(slow);
    const known = new KnownPasswords(slow);
    slow.matches = () => Promise.reject(new Error('too many'));
    await assert.rejects(known.matches('a', hashOf('a')), /too many/);
    slow.matches = matches;
    assert.equal(await known.matches('a', hashOf('a')), true);
  });
});
