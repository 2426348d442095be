/** The raft streams between a member and one peer. The real PeerStatus decides when the peer is gone. */
import { BoundedLog } from '../../../src/base/bounded-log.ts';
import type { MemberId } from '../../../src/base/ids.ts';
import { PeerCounters } from '../../../src/server/peer/peer-meters.ts';
import { PeerStatus } from '../../../src/server/peer/peer-status.ts';
import { STREAM_KINDS } from '../../../src/server/peer/wire/stream-codec.ts';
import { RecordingLogger } from '../../support/fakes/recording-logger.ts';
import type { ProcessTime } from '../process-time.ts';

/** The streams that this member has dialled, or those that it has accepted from the peer. */
export type StreamSide = 'dialled' | 'accepted';
export const STREAM_SIDES: readonly StreamSide[] = ['dialled', 'accepted'];

export class SimStreams {
  readonly #status: PeerStatus;
  readonly #open = new Set<StreamSide>();
  /** From the loss of the dialled streams until they reopen, or the peer is reported as gone. */
  isRedialling = false;

  constructor(id: MemberId, time: ProcessTime, onGone: () => void) {
    const logger = new RecordingLogger();
    this.#status = new PeerStatus(id, new PeerCounters(), {
      clock: time,
      logger,
      boundedLog: new BoundedLog(logger, { clock: time, scheduler: time }),
      becameActive: () => undefined,
      gone: () => {
        this.isRedialling = false;
        onGone();
      },
    });
  }

  open(side: StreamSide): void {
    if (this.#open.has(side)) return;
    this.#open.add(side);
    if (side === 'dialled') this.isRedialling = false;
    for (const _ of STREAM_KINDS) this.#status.streamOpened();
  }

  /** Returns whether the streams were open. */
  close(side: StreamSide): boolean {
    if (!this.#open.delete(side)) return false;
    if (side === 'dialled') this.isRedialling = true;
    for (const _ of STREAM_KINDS) this.#status.streamClosed();
    return true;
  }

  dialFailed(): void {
    if (this.isRedialling) this.#status.dialFailed();
  }
}
