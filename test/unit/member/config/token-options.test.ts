import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { tokenOptions } from '../../../../src/member/config/token-options.ts';

describe('token options', () => {
  it('parses the simple and the empty token type', () => {
    assert.deepEqual(tokenOptions('simple'), { kind: 'simple' });
    assert.deepEqual(tokenOptions('simple,a=b'), { kind: 'simple' });
    assert.deepEqual(tokenOptions(''), { kind: 'none' });
  });

  it('jwt: parses its options, lists unknown ones, and defaults the TTL to 5m', () => {
    const text = 'jwt,pub-key=/a.pub,priv-key=/a.key,sign-method=RS256,ttl=1h30m,color=red';
    assert.deepEqual(tokenOptions(text), {
      kind: 'jwt',
      jwt: {
        signMethod: 'RS256',
        publicKeyPath: '/a.pub',
        privateKeyPath: '/a.key',
        ttlMs: 5_400_000,
        unknown: ['color'],
      },
    });
    const least = tokenOptions('jwt,sign-method=EdDSA');
    assert.deepEqual(least.kind === 'jwt' && least.jwt.ttlMs, 300_000);
  });

  const bad = [
    ['JWT', 'unknown token type "JWT"'],
    ['jwt', 'sign-method is "", not one of'],
    ['jwt,sign-method=none', 'sign-method is "none", not one of'],
    ['jwt,sign-method', '"sign-method" is not name=value'],
    ['simple,', '"" is not name=value'],
    ['jwt,pub-key=a=b', '"pub-key=a=b" is not name=value'],
    ['jwt,ttl=1m,ttl=2m', 'ttl is given twice'],
    ['jwt,sign-method=RS256,ttl=5', 'ttl is not a duration: "5"'],
  ] as const;
  for (const [text, reason] of bad) {
    it(`'${text}' -> CONFIG_INVALID`, () =>
      assert.throws(
        () => tokenOptions(text),
        ({ code, message }: { code: string; message: string }) =>
          code === 'CONFIG_INVALID' &&
          message.startsWith(`--auth-token: auth: invalid auth options: ${reason}`),
      ));
  }
});
