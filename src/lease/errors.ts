import { CodedError } from '../base/coded-error.ts';

export type LeaseErrorCode =
  'LEASE_NOT_FOUND' | 'LEASE_EXISTS' | 'LEASE_TTL_TOO_LARGE' | 'LEASE_NOT_PRIMARY';

/** Thrown for an unknown or duplicate lease, too large a TTL, or a lessor that is not primary. */
export class LeaseError extends CodedError<LeaseErrorCode> {
  override readonly name = 'LeaseError';

  constructor(code: LeaseErrorCode, message: string) {
    super(code, message);
  }
}
