import { CodedError } from '../../base/coded-error.ts';

export type DiscoveryErrorCode =
  /** No cluster size is configured for the discovery token. */
  | 'DISCOVERY_NO_SIZE'
  /** The configured cluster size is not a positive integer. */
  | 'DISCOVERY_BAD_SIZE'
  /** The configured number of members has already registered. */
  | 'DISCOVERY_FULL'
  /** The service does not know the user, or the password is wrong. */
  | 'DISCOVERY_LOGIN'
  /** This member registered before, and has since lost its data. */
  | 'DISCOVERY_ID_TAKEN'
  /** The endpoint responds, but is not a discovery service. */
  | 'DISCOVERY_BAD_ENDPOINT'
  /** The service must be reached through an HTTP proxy, which is not implemented. */
  | 'DISCOVERY_NEEDS_PROXY'
  /** The service is temporarily unavailable. */
  | 'DISCOVERY_UNAVAILABLE';

/** Thrown when discovery fails, with etcd's text. Only DISCOVERY_UNAVAILABLE is retryable. */
export class DiscoveryError extends CodedError<DiscoveryErrorCode> {
  override readonly name = 'DiscoveryError';

  constructor(code: DiscoveryErrorCode, message: string, cause?: unknown) {
    super(code, message, { cause });
  }
}
