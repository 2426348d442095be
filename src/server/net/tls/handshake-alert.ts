/**
 * Sends a TLS alert that says why a certificate was rejected, as Go's servers and clients do.
 *
 * Verification runs when OpenSSL has computed its last handshake messages but not yet sent them.
 * OpenSSL has no API for sending an alert, so the record is built here (RFC 8446 sections 5.2 and
 * 7.3), as the first one under the current traffic secret, taken from Node's `keylog` event. If
 * that fails, the connection is closed without an alert.
 */
import { type CipherGCMTypes, createCipheriv, createHmac } from 'node:crypto';
import { writeSync } from 'node:fs';
import type { TLSSocket } from 'node:tls';
import { descriptorOf } from '../../platform/socket-descriptor.ts';

type Side = 'client' | 'server';

/** Matches the keylog line with the traffic secret that each side encrypts an alert with. */
const SECRETS: Readonly<Record<Side, RegExp>> = {
  client: /^CLIENT_HANDSHAKE_TRAFFIC_SECRET \w+ (\w+)/,
  server: /^SERVER_TRAFFIC_SECRET_0 \w+ (\w+)/,
};

const ALERT = 21;
const APPLICATION_DATA = 23;
const FATAL = 2;
const TAG_BYTES = 16;
/** The encrypted record's length: a two-byte alert, the content type and the AEAD tag. */
const SEALED_BYTES = 3 + TAG_BYTES;

export class HandshakeAlerts {
  readonly #side: Side;
  readonly #secrets = new WeakMap<TLSSocket, Buffer>();

  /** `side` is the local role in the handshake. */
  constructor(side: Side) {
    this.#side = side;
  }

  /** Saves the traffic secret, if this line of Node's `keylog` event contains it. */
  note(connection: TLSSocket, line: Buffer): void {
    const secret = SECRETS[this.#side].exec(line.toString('latin1'))?.[1];
    if (secret !== undefined) this.#secrets.set(connection, Buffer.from(secret, 'hex'));
  }

  /** Discards the secret once verification is done. */
  forget(connection: TLSSocket): void {
    this.#secrets.delete(connection);
  }

  /** Must be called synchronously from Node's `secureConnect` or `secureConnection` event. */
  send(connection: TLSSocket, alert: number): void {
    const record = this.#buildRecord(connection, alert);
    // For a connection that Node opened, the file descriptor is the only way to bypass TLS.
    const fd = descriptorOf(connection);
    if (record === undefined || fd < 0) return;
    try {
      writeSync(fd, record);
    } catch {
      // Best effort: the peer is gone or not reading, and will only see the connection close.
    }
  }

  #buildRecord(connection: TLSSocket, alert: number): Buffer | undefined {
    if (connection.getProtocol() === 'TLSv1.3') {
      const secret = this.#secrets.get(connection);
      const { standardName } = connection.getCipher();
      return secret && encryptAlert(secret, standardName, alert);
    }
    // A TLS 1.2 client has already sent Finished by the time Node reports the handshake.
    if (this.#side === 'client') return undefined;
    return Buffer.from([ALERT, 3, 3, 0, 2, FATAL, alert]);
  }
}

/** Encrypts an alert as the first record (sequence number 0) under a TLS 1.3 traffic secret. */
export function encryptAlert(secret: Buffer, suite: string, alert: number): Buffer | undefined {
  const cipher = CIPHERS.get(suite);
  if (cipher === undefined) return undefined;
  const { algorithm, keyBytes, hash } = cipher;
  const key = hkdfExpandLabel(secret, { label: 'key', bytes: keyBytes, hash });
  const nonce = hkdfExpandLabel(secret, { label: 'iv', bytes: 12, hash });
  const header = Buffer.from([APPLICATION_DATA, 3, 3, 0, SEALED_BYTES]);
  // Node's types distinguish GCM from ChaCha20-Poly1305, but the methods are the same.
  const sealing = createCipheriv(algorithm as CipherGCMTypes, key, nonce, {
    authTagLength: TAG_BYTES,
  });
  sealing.setAAD(header, { plaintextLength: SEALED_BYTES - TAG_BYTES });
  const sealed = sealing.update(Buffer.from([FATAL, alert, ALERT]));
  return Buffer.concat([header, sealed, sealing.final(), sealing.getAuthTag()]);
}

interface Cipher {
  readonly algorithm: CipherGCMTypes | 'chacha20-poly1305';
  readonly keyBytes: number;
  readonly hash: string;
}

const CIPHERS: ReadonlyMap<string, Cipher> = new Map<string, Cipher>([
  ['TLS_AES_128_GCM_SHA256', { algorithm: 'aes-128-gcm', keyBytes: 16, hash: 'sha256' }],
  ['TLS_AES_256_GCM_SHA384', { algorithm: 'aes-256-gcm', keyBytes: 32, hash: 'sha384' }],
  [
    'TLS_CHACHA20_POLY1305_SHA256',
    { algorithm: 'chacha20-poly1305', keyBytes: 32, hash: 'sha256' },
  ],
]);

interface Expansion {
  readonly label: string;
  /** Output length; at most the hash's digest length. */
  readonly bytes: number;
  readonly hash: string;
}

/** HKDF-Expand-Label without a context. */
function hkdfExpandLabel(secret: Buffer, { label, bytes, hash }: Expansion): Buffer {
  const name = Buffer.from(`tls13 ${label}`);
  const info = Buffer.from([0, bytes, name.length, ...name, 0, 1]);
  return createHmac(hash, secret).update(info).digest().subarray(0, bytes);
}
