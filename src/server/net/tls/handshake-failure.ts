/** Translates OpenSSL's handshake errors to Go's messages, which etcd logs. */
import { messageOf } from '../../../base/error-text.ts';

/** Go's names of TLS alerts, by number (RFC 8446 section 6). */
const ALERTS: ReadonlyMap<number, string> = new Map([
  [0, 'close notify'],
  [10, 'unexpected message'],
  [20, 'bad record MAC'],
  [22, 'record overflow'],
  [40, 'handshake failure'],
  [42, 'bad certificate'],
  [43, 'unsupported certificate'],
  [44, 'revoked certificate'],
  [45, 'expired certificate'],
  [46, 'unknown certificate'],
  [47, 'illegal parameter'],
  [48, 'unknown certificate authority'],
  [49, 'access denied'],
  [50, 'error decoding message'],
  [51, 'error decrypting message'],
  [70, 'protocol version not supported'],
  [71, 'insufficient security level'],
  [80, 'internal error'],
  [86, 'inappropriate fallback'],
  [90, 'user canceled'],
  [109, 'missing extension'],
  [110, 'unsupported extension'],
  [112, 'unrecognized name'],
  [116, 'certificate required'],
  [120, 'no application protocol'],
]);

export const NOT_TLS = 'tls: first record does not look like a TLS handshake';
export const TIMED_OUT = 'i/o timeout';
export const NO_CERTIFICATE = "tls: client didn't provide a certificate";

/** Go's texts for errors that Node has a code for. */
const BY_CODE: ReadonlyMap<string, string> = new Map([
  ['ERR_SSL_WRONG_VERSION_NUMBER', NOT_TLS],
  ['ERR_SSL_UNSUPPORTED_PROTOCOL', 'tls: client offered only unsupported versions'],
  ['ERR_SSL_NO_SHARED_CIPHER', 'tls: no cipher suite supported by both client and server'],
  ['ERR_SSL_NO_APPLICATION_PROTOCOL', 'tls: client requested unsupported application protocols'],
  ['ERR_TLS_HANDSHAKE_TIMEOUT', TIMED_OUT],
]);

/** Go's text for an error of Node's TLS server. */
export function handshakeFailure(error: NodeJS.ErrnoException): string {
  const alert = /SSL alert number (\d+)/.exec(error.message)?.[1];
  if (alert !== undefined) {
    return `remote error: tls: ${ALERTS.get(Number(alert)) ?? `alert(${alert})`}`;
  }
  const known = BY_CODE.get(error.code ?? '');
  if (known !== undefined) return known;
  // OpenSSL's text is `thread:error:code:library:function:reason:file:line`.
  const reason = /:SSL routines:[^:]*:([^:]+):/.exec(error.message)?.[1];
  return reason === undefined ? messageOf(error) : `tls: ${reason}`;
}

/** Whether the connection was lost or aborted by the client. etcd logs no warning for that. */
export function isAborted({ code }: NodeJS.ErrnoException): boolean {
  return code === 'ECONNRESET' || code === 'EPIPE';
}
