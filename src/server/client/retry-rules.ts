/** Which failed attempts may be repeated, and when. The rules are those of etcd's Go client. */
import type { RpcFailure } from '../../grpc/index.ts';

export interface CallFailure extends RpcFailure {
  /**
   * How far the call's last attempt got:
   *
   * - `unreached`: it was still waiting for a connection
   * - `untaken`: HTTP/2 guarantees that the server has not started it
   * - `taken`: it may have taken effect
   */
  readonly progress: 'unreached' | 'untaken' | 'taken';
}

/** A failure that describes the member rather than the request. */
export type Rejection = 'redirect' | 'learner' | 'no-leader' | 'diverged';

/** By text, as in etcd's client: the status codes differ between releases. */
const REJECTIONS: ReadonlyMap<string, Rejection> = new Map([
  ['there is no connection available', 'redirect'],
  ['there is no address available', 'redirect'],
  ['etcdserver: rpc not supported for learner', 'learner'],
  ['etcdserver: no leader', 'no-leader'],
  [
    'etcdserver: this member is repairing its state, or has diverged and needs a repair',
    'diverged',
  ],
]);

export const ATTEMPTS_MAX = 100;
/** Members rely on this pause to recognize a call that has no better endpoint. */
const RETRY_PAUSE_MS = 25;

export function rejectionOf(failure: RpcFailure | undefined): Rejection | undefined {
  return failure && REJECTIONS.get(failure.message);
}

export interface RetryState {
  readonly isRepeatable: boolean;
  /** The attempts so far, including the one that has failed. */
  readonly attempts: number;
  readonly endpoints: number;
}

/** The pause before the next attempt; undefined if the failure is final. */
export function retryPauseMs(failure: CallFailure, state: RetryState): number | undefined {
  const { attempts, endpoints } = state;
  if (attempts >= ATTEMPTS_MAX || !mayRepeat(failure, state)) return undefined;
  const quorum = Math.floor(endpoints / 2) + 1;
  return attempts % quorum === 0 ? RETRY_PAUSE_MS : 0;
}

function mayRepeat(
  failure: CallFailure,
  { isRepeatable, attempts, endpoints }: RetryState,
): boolean {
  const rejection = rejectionOf(failure);
  if (failure.progress !== 'taken' || rejection === 'redirect') return true;
  if (rejection === 'learner') return endpoints > 1;
  if (!isRepeatable || failure.code !== 'Unavailable') return false;
  // These two last, and a proxy's client that retries them too would multiply the attempts.
  const isLasting = rejection === 'no-leader' || rejection === 'diverged';
  return !isLasting || attempts <= endpoints;
}
