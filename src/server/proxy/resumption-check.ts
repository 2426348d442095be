/** Whether a feed can give up its upstream watcher, and open another without losing events. */
import type { Revision } from '../../base/ids.ts';
import type { RpcFailure } from '../../grpc/index.ts';
import { KVService } from '../../pb/index.ts';
import { failureOf } from '../api/rpc-errors.ts';
import { ask, asRpcFailure, type Upstream, type UpstreamOptions } from './upstream.ts';

const TIMEOUT_MS = 5000;
const COMPACTED = failureOf('MVCC_COMPACTED').message;
/** A learner cannot tell, and says so even if it has no leader. */
const LEARNER = failureOf('API_NOT_FOR_LEARNER').message;

/**
 * Resolves to the reason why a watcher of `key` cannot start at `next` now, if there is one. The read
 * is linearizable, since a member that has just found its leader may still have a compaction to apply.
 */
export async function findObstacle(
  upstream: Upstream,
  { key, next }: { readonly key: Uint8Array; readonly next: Revision },
  { metadata }: UpstreamOptions,
): Promise<RpcFailure | undefined> {
  const range = { key, revision: next - 1, countOnly: true };
  const options = { metadata: { ...metadata, hasleader: 'true' }, timeoutMs: TIMEOUT_MS };
  try {
    await ask(upstream, KVService.methods.Range, range, options);
    return undefined;
  } catch (error) {
    const failure = asRpcFailure(error);
    const { code, message } = failure;
    // A future revision is no obstacle, and the new watcher reports a denial itself.
    const isTransient = ['Unavailable', 'DeadlineExceeded', 'ResourceExhausted'].includes(code);
    return isTransient || message === COMPACTED || message === LEARNER ? failure : undefined;
  }
}
