/**
 * Phase 2: binds the ports, before any disk access. Connections wait until their port is served.
 */

import { MemberListeners } from '../../server/net/member-listeners.ts';
import { EXPIRY_CHECK_MS } from '../../server/net/tls/certificate-expiry.ts';
import { MainThreadProfiler } from '../../server/platform/profiler.ts';
import { realScheduler } from '../../server/platform/real-ports.ts';
import { WalThread } from '../../server/platform/wal-thread/wal-thread.ts';
import type { Attempt } from './attempt.ts';
import type { Prepared } from './prepare.ts';

export interface Listening extends Prepared {
  readonly attempt: Attempt;
  readonly listeners: MemberListeners;
  readonly walThread: WalThread;
  readonly profiler: MainThreadProfiler | undefined;
}

export async function listen(prepared: Prepared, attempt: Attempt): Promise<Listening> {
  const { config, peerTls, logger } = prepared;
  // Started first, because loading the WAL thread takes as long as everything else that precedes
  // the first WAL append.
  const walThread = new WalThread({
    logger: logger.named('wal'),
    unsafeNoFsync: config.unsafeNoFsync,
    onFatal: attempt.fail,
  });
  attempt.stack.push(() => walThread.stopIfUnused());
  const profiler = config.enablePprof ? await MainThreadProfiler.open() : undefined;
  attempt.stack.push(() => profiler?.close());
  const listeners = await MemberListeners.open(config, peerTls, logger);
  attempt.stack.push(() => listeners.close(0));
  const { certificates } = listeners;
  // The expiry check has its own timer: an expired certificate can block the start before the
  // member's periodic tasks begin.
  const checkExpiry = (): void => void certificates.refresh().then(() => certificates.warn(logger));
  const expiryTimer = realScheduler.every(EXPIRY_CHECK_MS, checkExpiry);
  attempt.stack.push(() => expiryTimer.cancel());
  certificates.warn(logger);
  return { ...prepared, attempt, listeners, walThread, profiler };
}
