/**
 * Tells the other side of a TLS connection why its certificate was refused, by an alert in the
 * handshake as Go's servers and clients send it.
 *
 * Certificates are judged by us when OpenSSL has done its part of the handshake, but not sent it
 * yet. OpenSSL has no call that sends an alert, so the record is made here (RFC 8446 sections 5.2
 * and 7.3): the first one that is encrypted with the key of that moment, which Node tells through
 * its `keylog` event. Where that does not work out, the connection is closed without an alert.
 */
import { type CipherGCMTypes, createCipheriv, createHmac } from 'node:crypto';
import { writeSync } from 'node:fs';
import type { TLSSocket } from 'node:tls';
import { descriptorOf } from '../../platform/socket-descriptor.ts';

type Side = 'client' | 'server';

/** The secrets behind the keys with which either side would send an alert. */
const SECRETS: Readonly<Record<Side, RegExp>> = {
  client: /^CLIENT_HANDSHAKE_TRAFFIC_SECRET \w+ (\w+)/,
  server: /^SERVER_TRAFFIC_SECRET_0 \w+ (\w+)/,
};

const ALERT = 21;
const APPLICATION_DATA = 23;
const FATAL = 2;
const TAG_BYTES = 16;
/** The content of a record beside the tag: an alert of two bytes, and its type. */
const SEALED_BYTES = 3 + TAG_BYTES;

export class HandshakeAlerts {
  readonly #side: Side;
  readonly #secrets = new WeakMap<TLSSocket, Buffer>();

  /** `side` is our own. */
  constructor(side: Side) {
    this.#side = side;
  }

  /** Takes a line of Node's `keylog` event. */
  note(connection: TLSSocket, line: Buffer): void {
    const secret = SECRETS[this.#side].exec(line.toString('latin1'))?.[1];
    if (secret !== undefined) this.#secrets.set(connection, Buffer.from(secret, 'hex'));
  }

  /** The handshake is judged: its secret is needed no more. */
  forget(connection: TLSSocket): void {
    this.#secrets.delete(connection);
  }

  /** Sends an alert. To be called while Node says that the handshake is done, and never later. */
  send(connection: TLSSocket, alert: number): void {
    const record = this.#record(connection, alert);
    // Node hands out no way past TLS for connections that it opened, but the descriptor.
    const fd = descriptorOf(connection);
    if (record === undefined || fd < 0) return;
    try {
      writeSync(fd, record);
    } catch {
      // The other side is gone, or takes nothing: it learns no more than that we close.
    }
  }

  #record(connection: TLSSocket, alert: number): Buffer | undefined {
    if (connection.getProtocol() === 'TLSv1.3') {
      const secret = this.#secrets.get(connection);
      const { standardName } = connection.getCipher();
      return secret && sealedAlert(secret, standardName, alert);
    }
    // A client of TLS 1.2 has sent its part already when we hear of the handshake.
    if (this.#side === 'client') return undefined;
    return Buffer.from([ALERT, 3, 3, 0, 2, FATAL, alert]);
  }
}

/** The first record under the keys of a secret of TLS 1.3. */
export function sealedAlert(secret: Buffer, suite: string, alert: number): Buffer | undefined {
  const cipher = CIPHERS.get(suite);
  if (cipher === undefined) return undefined;
  const { algorithm, keyBytes, hash } = cipher;
  const key = expanded(secret, { label: 'key', bytes: keyBytes, hash });
  const nonce = expanded(secret, { label: 'iv', bytes: 12, hash });
  const header = Buffer.from([APPLICATION_DATA, 3, 3, 0, SEALED_BYTES]);
  // Node's types know the two kinds of cipher apart, and have the same methods for both.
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
  /** At most as many as the hash has. */
  readonly bytes: number;
  readonly hash: string;
}

/** HKDF-Expand-Label without a context. */
function expanded(secret: Buffer, { label, bytes, hash }: Expansion): Buffer {
  const name = Buffer.from(`tls13 ${label}`);
  const info = Buffer.from([0, bytes, name.length, ...name, 0, 1]);
  return createHmac(hash, secret).update(info).digest().subarray(0, bytes);
}
