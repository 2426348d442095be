import assert from 'node:assert/strict';
import { after, describe, it } from 'node:test';
import { PASSWORDS_WAITING_MAX } from '../../../../../src/member/authn/passwords.ts';
import { ServerError } from '../../../../../src/member/cluster/server-error.ts';
import { runPasswordTask } from '../../../../../src/server/platform/passwords/password-tasks.ts';
import {
  isCost,
  PasswordThreads,
} from '../../../../../src/server/platform/passwords/password-threads.ts';
import { runWithSystemBcrypt } from '../../../../../src/server/platform/passwords/system-bcrypt.ts';
import { RecordingLogger } from '../../../../support/fakes/recording-logger.ts';

/** The hash that etcd (golang.org/x/crypto/bcrypt) stored for the password `secret` at cost 4. */
const GO_HASH = '$2a$04$Qpt.09.T36CO3NDD2o/4beaqqWxYFNhflmyG6a74doGypp8RVI6OK';

const logger = new RecordingLogger();

describe('password threads', () => {
  const threads = new PasswordThreads({ cost: 4, logger });
  after(() => threads.close());

  it("hashes are salted, and have Go's 2a prefix and the configured cost", async () => {
    const hashes = await Promise.all(['a', 'a', ''].map((password) => threads.hash(password)));
    const texts = hashes.map((hash) => Buffer.from(hash, 'base64').toString());
    for (const text of texts) assert.match(text, /^\$2a\$04\$[./0-9A-Za-z]{53}$/);
    assert.equal(new Set(texts).size, 3);
  });

  it('API-I18: a hash matches only its own password, even an empty or non-ASCII one', async () => {
    for (const password of ['secret', '', 'pässwörd \u{1f600}', 'with\0zero', 'x'.repeat(72)]) {
      const hash = Buffer.from(await threads.hash(password), 'base64');
      assert.equal(await threads.matches(password, hash), true);
      assert.equal(await threads.matches(`${password.slice(0, 60)}!`, hash), false);
    }
    assert.equal(await threads.matches('secret', Buffer.from(GO_HASH)), true);
    assert.equal(await threads.matches('Secret', Buffer.from(GO_HASH)), false);
  });

  it('API-I18: a missing or malformed hash matches no password', async () => {
    const malformed = [undefined, new Uint8Array(0), Buffer.alloc(60, 'x'), Buffer.from('$2a$')];
    for (const hash of malformed) assert.equal(await threads.matches('secret', hash), false);
  });

  it('an invalid bcrypt cost falls back to the default', async () => {
    assert.deepEqual([3, 4, 31, 32].map(isCost), [false, true, true, false]);
    const others = new PasswordThreads({ cost: 3, logger });
    const hash = Buffer.from(await others.hash('a'), 'base64').toString();
    assert.match(hash, /^\$2a\$10\$/);
    await others.close();
  });

  it('API-I22: hashes whose caller has cancelled are dropped, unless they have started', async () => {
    const caller = { cancelled: false };
    const hashes = Array.from({ length: 20 }, () => threads.hash('a', caller));
    caller.cancelled = true;
    const done = (await Promise.allSettled(hashes)).filter(({ status }) => status === 'fulfilled');
    assert.equal(done.length, threads.concurrency);
  });

  it('rejects jobs beyond PASSWORDS_WAITING_MAX, and fails pending jobs on close', async () => {
    const busy = new PasswordThreads({ cost: 12, logger });
    const jobs: Promise<unknown>[] = [];
    const codes = new Map<string, number>();
    const count = (error: unknown): void => {
      const code = error instanceof ServerError ? error.code : String(error);
      codes.set(code, (codes.get(code) ?? 0) + 1);
    };
    for (let n = 0; n < PASSWORDS_WAITING_MAX + 10; n++) jobs.push(busy.hash('a').catch(count));
    await new Promise((resolve) => setImmediate(resolve));
    const rejected = codes.get('SERVER_TOO_MANY_REQUESTS') ?? 0;
    assert.ok(rejected > 0 && rejected < 10);
    await busy.close();
    await Promise.all(jobs);
    assert.equal(codes.get('SERVER_STOPPED'), PASSWORDS_WAITING_MAX + 10 - rejected);
    await assert.rejects(busy.hash('a'), { code: 'SERVER_STOPPED' });
  });
});

describe("the system's bcrypt", () => {
  it('agrees with bcryptjs in both directions, also at and beyond 72 bytes', async () => {
    const long = [71, 72, 73, 255, 256, 300].map((length) => 'abcdefg'.repeat(50).slice(0, length));
    for (const password of [
      '',
      'a',
      'pässwörd \u{1f600}',
      '\uffff',
      `x${'ä'.repeat(36)}`,
      ...long,
    ]) {
      const task = { kind: 'hash', password, cost: 4 } as const;
      const [native, script] = [runWithSystemBcrypt(task), await runPasswordTask(task)];
      assert.equal(await runPasswordTask({ kind: 'check', password, hash: String(native) }), true);
      const check = { kind: 'check', password, hash: String(script) } as const;
      assert.equal(runWithSystemBcrypt(check), true);
      assert.equal(runWithSystemBcrypt({ ...check, password: `!${password}` }), false);
    }
  });

  it('leaves to bcryptjs what C would cut short, and what takes long', () => {
    for (const password of ['secret\0more', '\ud800', 'x'.repeat(10_000)])
      assert.equal(runWithSystemBcrypt({ kind: 'check', password, hash: GO_HASH }), undefined);
    assert.equal(runWithSystemBcrypt({ kind: 'hash', password: 'a', cost: 13 }), undefined);
    const otherMethod = '$6$'.padEnd(60, 'a');
    assert.equal(
      runWithSystemBcrypt({ kind: 'check', password: '', hash: otherMethod }),
      undefined,
    );
  });
});
