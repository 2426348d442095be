import assert from 'node:assert/strict';
import { generateKeyPairSync, type KeyObject } from 'node:crypto';
import { describe, it } from 'node:test';
import { keyProblem, RSA_BITS_MAX } from '../../../../../src/server/net/tls/signature-check.ts';

describe('keyProblem', () => {
  const rsa = (modulusLength: number): KeyObject => {
    const { publicKey } = generateKeyPairSync('rsa', { modulusLength: 1024 });
    // Fake the length, since generating a long key takes seconds.
    Object.defineProperty(publicKey, 'asymmetricKeyDetails', { value: { modulusLength } });
    return publicKey;
  };
  const ec = (namedCurve: string): KeyObject => generateKeyPairSync('ec', { namedCurve }).publicKey;

  it('accepts and rejects the same key types and sizes as Go', () => {
    const good = [rsa(1024), rsa(RSA_BITS_MAX), ec('P-256'), ec('P-521')];
    assert.deepEqual(good.map(keyProblem), [undefined, undefined, undefined, undefined]);
    assert.equal(keyProblem(generateKeyPairSync('ed25519').publicKey), undefined);
    assert.match(keyProblem(rsa(1023)) ?? '', /1023-bit keys are insecure/);
    assert.match(keyProblem(rsa(RSA_BITS_MAX + 1)) ?? '', /larger than 8192 bits/);
    assert.match(keyProblem(ec('secp256k1')) ?? '', /unsupported elliptic curve/);
    assert.match(keyProblem(generateKeyPairSync('ed448').publicKey) ?? '', /unimplemented/);
  });
});
