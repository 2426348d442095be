/** How a client learns that it may not watch, or no longer may. Members and the gRPC proxy share this. */
import type { Call, RpcFailure } from '../../grpc/index.ts';
import { followsRedirects } from './redirect/eligibility.ts';

/** Metadata by which our own clients, which follow redirects too, differ from etcd's Go client. */
export const READS_CANCEL_REASONS = 'etcd-ts-cancel-reasons';

/** The cancel reason for a denial, formatted like a grpc-go error, as in etcd. */
export function denialReason({ code, message }: RpcFailure): string {
  return `rpc error: code = ${code} desc = ${message}`;
}

const OVER_LIMIT = denialReason({ code: 'ResourceExhausted', message: '' });

/** Whether a cancel reason is that of `max-watchers`, which a new stream would meet again. */
export function isOverLimit(reason: string): boolean {
  return reason.startsWith(OVER_LIMIT);
}

/** The failure behind a cancel reason that {@link isOverLimit}. */
export function limitFailure(reason: string): RpcFailure {
  return { code: 'ResourceExhausted', message: reason.slice(OVER_LIMIT.length) };
}

export interface Revocation {
  readonly denial: RpcFailure;
  /** The stream has not logged in, but its client may have credentials that it did not need so far. */
  readonly isAnonymous: boolean;
  /** No watcher of the stream remains. */
  readonly isTotal: boolean;
}

/**
 * The status that ends the whole stream in place of cancel responses, if any. etcd's Go client ignores
 * the reason of a cancel response for an established watcher, and closes its channel without an error.
 * After Unavailable it logs in and creates its watchers again, and it does report a denied creation.
 * Any final status would also end a permitted watcher whose create request is still on its way.
 */
export function failureForRevocation(
  call: Call,
  { denial, isAnonymous, isTotal }: Revocation,
): RpcFailure | undefined {
  if (!followsRedirects(call) || call.metadata(READS_CANCEL_REASONS) !== undefined)
    return undefined;
  return isAnonymous || isTotal ? { code: 'Unavailable', message: denial.message } : undefined;
}
