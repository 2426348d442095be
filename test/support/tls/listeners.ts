/** Client listeners for tests. */

import type { Clock } from '../../../src/base/ports/clock.ts';
import { listenPoints } from '../../../src/member/config/listen-points.ts';
import { parseMemberUrl } from '../../../src/member/config/member-url.ts';
import {
  ClientListener,
  type ClientListenerOptions,
} from '../../../src/server/net/client-listener.ts';
import type { Hosts } from '../../../src/server/net/tls/client-certificate.ts';
import { RejectionLog } from '../../../src/server/net/tls/rejection-log.ts';
import type { ServerTls } from '../../../src/server/net/tls/server-tls.ts';
import { logTimers } from '../../../src/server/platform/logging/last-lines.ts';
import { realClock } from '../../../src/server/platform/real-ports.ts';
import { RecordingLogger } from '../fakes/recording-logger.ts';

export interface ListenerSetup {
  /** One plain port if not given. */
  readonly urls?: readonly string[];
  readonly httpUrls?: readonly string[];
  readonly tls?: ServerTls;
  readonly readHeaderTimeoutMs?: number;
  readonly handshakeTimeoutMs?: number;
  readonly log?: RecordingLogger;
  readonly hosts?: Hosts;
  /** Says when a second is over, in which a number of rejections is logged. */
  readonly clock?: Pick<Clock, 'monotonicMs'>;
}

export function openListener(setup: ListenerSetup): Promise<ClientListener> {
  const logger = setup.log ?? new RecordingLogger();
  const options: ClientListenerOptions = {
    points: listenPoints(
      (setup.urls ?? ['http://127.0.0.1:0']).map(parseMemberUrl),
      (setup.httpUrls ?? []).map(parseMemberUrl),
    ),
    tls: setup.tls,
    callers: 'client',
    readHeaderTimeoutMs: setup.readHeaderTimeoutMs ?? 60_000,
    handshakeTimeoutMs: setup.handshakeTimeoutMs ?? 60_000,
    logger,
    hosts: setup.hosts,
    rejections: new RejectionLog('client', {
      logger,
      clock: setup.clock ?? realClock,
      scheduler: logTimers,
    }),
  };
  return ClientListener.open(options);
}

/** The port of its `at`th address; 0 for a unix socket. */
export function portOf(listener: ClientListener, at = 0): number {
  const address = listener.addresses[at];
  return typeof address === 'object' ? address.port : 0;
}
