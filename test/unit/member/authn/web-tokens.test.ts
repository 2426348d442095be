import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import type { Identity } from '../../../../src/auth/index.ts';
import {
  openSignedTokens,
  TOKENS_SEEN_MAX,
  WebTokens,
} from '../../../../src/member/authn/web-tokens.ts';
import type { WebTokenOptions } from '../../../../src/member/config/token-options.ts';
import { type KeyFiles, TokenKeys } from '../../../support/core/auth/token-keys.ts';
import { RecordingLogger } from '../../../support/fakes/recording-logger.ts';

const keys = new TokenKeys();
const RSA = keys.rsa();
const USER: Identity = { username: 'ü', revision: 7 };

class FakeClock {
  nowMs = 1_800_000_000_000;
  monotonicMs = (): number => this.nowMs;
  pausedMsSince = (): number => 0;
  wallMs = (): number => this.nowMs;
}

function options(files: Partial<KeyFiles>, signMethod = 'RS256'): WebTokenOptions {
  return {
    publicKeyPath: '',
    privateKeyPath: '',
    signMethod,
    ttlMs: 60_000,
    unknown: [],
    ...files,
  };
}

function openTokens(
  given: WebTokenOptions,
  clock = new FakeClock(),
  logger = new RecordingLogger(),
): Promise<WebTokens> {
  return WebTokens.open(given, { clock, logger, readFile });
}

function verify(tokens: WebTokens, token: string): Promise<Identity | undefined> {
  return new Promise((resolve) => tokens.find(token, resolve));
}

describe('web tokens', () => {
  const methods = [
    ...['RS256', 'RS384', 'RS512', 'PS256', 'PS384', 'PS512'].map((name) => [name, RSA] as const),
    ['ES256', keys.ec('P-256')],
    ['ES384', keys.ec('P-384')],
    ['ES512', keys.ec('P-521')],
    ['EdDSA', keys.ed25519()],
    ...['HS256', 'HS384', 'HS512'].map((name) => [name, keys.secret()] as const),
  ] as const;
  for (const [method, files] of methods) {
    it(`${method}: another member accepts a signed token, and rejects a tampered one`, async () => {
      const token = await (await openTokens(options(files, method))).sign(USER);
      const other = await openTokens(options(files, method));
      assert.deepEqual(await verify(other, token), USER);
      const [head = '', claims = '', signature = ''] = token.split('.');
      const others = Buffer.from(JSON.stringify({ username: 'root', revision: 7 }));
      for (const forged of [
        `${head}.${others.toString('base64url')}.${signature}`,
        `${head}.${claims}.`,
        `${Buffer.from('{"alg":"none"}').toString('base64url')}.${claims}.`,
        `${head}.${claims}`,
        '',
      ]) {
        assert.equal(await verify(other, forged), undefined, forged);
      }
    });
  }

  it('a token signed with the same key but another algorithm is rejected', async () => {
    const token = await (await openTokens(options(RSA, 'RS512'))).sign(USER);
    assert.equal(await verify(await openTokens(options(RSA)), token), undefined);
  });

  it('an expired token is rejected, whether or not it is cached', async () => {
    const clock = new FakeClock();
    const tokens = await openTokens(options(RSA), clock);
    const [seen, unseen] = [await tokens.sign(USER), await tokens.sign({ ...USER, revision: 8 })];
    assert.deepEqual(await verify(tokens, seen), USER);
    clock.nowMs += 59_000;
    assert.deepEqual(await verify(tokens, seen), USER);
    clock.nowMs += 1001;
    for (const token of [seen, unseen]) assert.equal(await verify(tokens, token), undefined);
  });

  it('the last TOKENS_SEEN_MAX verified tokens are cached, and found synchronously', async () => {
    const tokens = await openTokens(options(keys.secret(), 'HS256'));
    const first = await tokens.sign(USER);
    const isCached = (): boolean => {
      let isKnown = false;
      tokens.find(first, () => (isKnown = true));
      return isKnown;
    };
    assert.equal(isCached(), false);
    await verify(tokens, first);
    assert.equal(isCached(), true);
    for (let revision = 1; revision <= TOKENS_SEEN_MAX; revision++) {
      await verify(tokens, await tokens.sign({ username: 'u', revision }));
    }
    assert.equal(isCached(), false);
  });

  it('with only the public key, verifies tokens but cannot sign them', async () => {
    const token = await (await openTokens(options(RSA))).sign(USER);
    const reader = await openTokens(options({ publicKeyPath: RSA.publicKeyPath }));
    assert.deepEqual(await verify(reader, token), USER);
    await assert.rejects(reader.sign(USER), { code: 'AUTH_VERIFY_ONLY' });
  });

  it('missing, invalid or mismatched keys -> SERVER_START_REFUSED', async () => {
    const noKey = join(keys.dir, 'no-key');
    writeFileSync(noKey, 'no key');
    const other = { ...RSA, publicKeyPath: keys.rsa().publicKeyPath };
    const cases: readonly (readonly [WebTokenOptions, RegExp])[] = [
      [options({}), /auth: missing key data/],
      [options({ publicKeyPath: RSA.publicKeyPath }, 'HS256'), /auth: missing key data/],
      [options({ privateKeyPath: '/nowhere/key' }), /no such file/],
      [options({ privateKeyPath: noKey }), /./],
      [options(other), /auth: public and private keys don't match/],
      [options(RSA, 'ES256'), /a key of type rsa cannot be used with sign-method ES256/],
      [options(keys.ec('P-256'), 'ES512'), /./],
    ];
    for (const [given, message] of cases) {
      await assert.rejects(openTokens(given), { code: 'SERVER_START_REFUSED', message });
    }
  });

  it('an unknown option logs a warning', async () => {
    const logger = new RecordingLogger();
    await openTokens({ ...options(RSA), unknown: ['color'] }, new FakeClock(), logger);
    assert.deepEqual(logger.lines, [
      { level: 'warn', message: 'unknown JWT options', fields: { keys: ['color'] } },
    ]);
  });

  it('empty --auth-token -> accepts no token and issues none', async () => {
    const ports = { clock: new FakeClock(), logger: new RecordingLogger(), readFile };
    assert.equal(await openSignedTokens({ kind: 'simple' }, ports), undefined);
    const none = await openSignedTokens({ kind: 'none' }, ports);
    none?.find('a', (identity) => assert.equal(identity, undefined));
    await assert.rejects(none?.sign(USER) ?? Promise.resolve(), { code: 'AUTH_FAILED' });
  });
});
