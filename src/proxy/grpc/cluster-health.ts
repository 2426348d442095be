/**
 * Checks that the upstream cluster responds, for `/health` and `/proxy/health`. The failure reasons
 * match etcd's.
 */
import type { Scheduler } from '../../base/ports/scheduler.ts';
import { RpcError } from '../../grpc/index.ts';
import { KVService, WatchCreateRequest, WatchRequest, WatchService } from '../../pb/index.ts';
import { ask, type Upstream } from './upstream.ts';

/** The key `a`. It is arbitrary: only getting a response matters. */
const KEY = Uint8Array.of(0x61);
const READ_MS_MAX = 1000;
const WATCH_MS_MAX = 3000;

/** Reads a key; resolves to the failure reason, or undefined. PermissionDenied is healthy. */
export async function readProblem(upstream: Upstream): Promise<string | undefined> {
  try {
    await ask(
      upstream,
      KVService.methods.Range,
      { key: KEY },
      { timeoutMs: READ_MS_MAX, isRepeatable: true },
    );
    return undefined;
  } catch (error) {
    if (!(error instanceof RpcError)) throw error;
    return error.code === 'PermissionDenied' ? undefined : `GET ERROR:${error.message}`;
  }
}

/** Opens a watch; resolves to the failure reason, or undefined. */
export function watchProblem(
  upstream: Upstream,
  scheduler: Pick<Scheduler, 'after'>,
): Promise<string | undefined> {
  return new Promise((resolve) => {
    const done = (problem?: string): void => {
      timer.cancel();
      call.cancel();
      resolve(problem);
    };
    const timer = scheduler.after(WATCH_MS_MAX, () => done('WATCH TIMEOUT'));
    const call = upstream.open(
      WatchService.methods.Watch.path,
      { isRepeatable: true },
      {
        onMessage: () => done(),
        onEnd: (failure) => done(`WATCH ERROR:${failure?.message ?? ''}`),
      },
    );
    const createRequest = WatchCreateRequest.create({ key: KEY });
    call.send(WatchRequest.encode(WatchRequest.create({ createRequest })));
  });
}
