import { CodedError } from '../../../base/coded-error.ts';

export type TlsErrorCode =
  /** A file does not exist. */
  | 'TLS_FILE_MISSING'
  /** A file cannot be read, or is too large. */
  | 'TLS_FILE'
  /** A certificate, its key or the CA bundle is unusable. */
  | 'TLS_CREDENTIALS'
  /** The certificate revocation list is malformed. */
  | 'TLS_REVOCATION_LIST'
  /** Malformed DER. */
  | 'TLS_DER'
  /** The certificate of `--auto-tls` or `--peer-auto-tls` could not be made. */
  | 'TLS_SELF_SIGNED'
  /** The remote side presented no certificate, or one that failed verification. */
  | 'TLS_REFUSED';

/** Thrown when TLS setup or one connection's verification fails. Messages match etcd's or Go's. */
export class TlsError extends CodedError<TlsErrorCode> {
  override readonly name = 'TlsError';

  constructor(code: TlsErrorCode, message: string, cause?: unknown) {
    super(code, message, { cause });
  }
}

/** Numbers of TLS alerts (RFC 8446 section 6) that say what is wrong with a certificate. */
export const ALERTS = {
  handshakeFailure: 40,
  badCertificate: 42,
  revoked: 44,
  expired: 45,
  unknownAuthority: 48,
  decodeError: 50,
  certificateRequired: 116,
} as const;

/** Thrown when the remote side presents no certificate, or one that fails verification. */
export class CertificateError extends TlsError {
  /** The TLS alert to send to the remote side. */
  readonly alert: number;

  constructor(message: string, alert: number = ALERTS.badCertificate) {
    super('TLS_REFUSED', message);
    this.alert = alert;
  }
}
