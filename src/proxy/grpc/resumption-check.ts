/** Whether upstream watchers can be closed, and opened at another member without losing events. */
import type { RpcFailure } from '../../grpc/index.ts';
import { failureOf } from '../../member/api/rpc-errors.ts';
import { KVService } from '../../pb/index.ts';
import { rejectionOf } from '../../server/client/retry-rules.ts';
import { ask, asRpcFailure, type Metadata, type Upstream } from './upstream.ts';
import type { UpstreamWatcher } from './upstream-watcher.ts';

/**
 * - `compacted`: the cluster would cancel a watcher.
 * - `denied`: it would deny one. Members check a token only when they create a watcher.
 * - `no-leader`: no member that responds has a leader.
 * - `unknown`: the check has failed.
 */
export type Obstacle = 'compacted' | 'denied' | 'no-leader' | 'unknown';

type Position = Pick<UpstreamWatcher, 'owner' | 'next' | 'isEstablished'>;

const TIMEOUT_MS = 4000;
const COMPACTED = failureOf('MVCC_COMPACTED').message;

export function isDenial({ code }: RpcFailure): boolean {
  return code === 'Unauthenticated' || code === 'PermissionDenied' || code === 'InvalidArgument';
}

/** A watcher that no member has created has nothing to lose, and must not hold the others back. */
function needOf({ isEstablished, next }: Position): number {
  return isEstablished ? next : Number.MAX_SAFE_INTEGER;
}

/**
 * Reads at the revision of the watcher that is furthest behind. The read is linearizable, since a
 * member that has just found its leader may still have a compaction to apply.
 */
export async function findObstacle(
  upstream: Upstream,
  watchers: Iterable<Position>,
  credentials: Metadata,
): Promise<Obstacle | undefined> {
  const last = [...watchers].reduce((a, b) => (needOf(b) < needOf(a) ? b : a));
  const revision = last.isEstablished ? Math.max(1, last.next - 1) : 0;
  const range = { key: last.owner.request.key, revision, countOnly: true };
  const metadata = { ...credentials, hasleader: 'true' };
  try {
    await ask(upstream, KVService.methods.Range, range, {
      metadata,
      timeoutMs: TIMEOUT_MS,
      isRepeatable: true,
    });
    return undefined;
  } catch (error) {
    const failure = asRpcFailure(error);
    if (failure.message === COMPACTED) return 'compacted';
    // The revision is in the future.
    if (failure.code === 'OutOfRange') return undefined;
    if (isDenial(failure)) return 'denied';
    return rejectionOf(failure) === 'no-leader' ? 'no-leader' : 'unknown';
  }
}

/** Those that can move although the watcher that is furthest behind cannot, found by bisection. */
export async function findMovable(
  upstream: Upstream,
  watchers: Iterable<UpstreamWatcher>,
  credentials: Metadata,
): Promise<UpstreamWatcher[]> {
  const sorted = [...watchers].sort((a, b) => needOf(a) - needOf(b));
  const [first] = sorted;
  const ahead = sorted.filter((watcher) => first !== undefined && needOf(watcher) > needOf(first));
  // Watchers may advance between two reads, which must not change their order.
  const positions = ahead.map(({ owner, next, isEstablished }) => ({ owner, next, isEstablished }));
  let [low, high] = [0, ahead.length];
  while (low < high) {
    const middle = Math.floor((low + high) / 2);
    const obstacle = await findObstacle(upstream, positions.slice(middle), credentials);
    if (obstacle === undefined) high = middle;
    else if (obstacle === 'compacted') low = middle + 1;
    else break;
  }
  return ahead.slice(high);
}
