/** Measures compactions, and logs etcd's "finished scheduled compaction". */
import { goDurationText } from '../../../base/go-duration.ts';
import type { Clock } from '../../../base/ports/clock.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import type { CompactedPart, CompactionObserver, FinishedCompaction } from '../../../mvcc/index.ts';
import { type StateSize, sizeFields } from './state-size.ts';

export interface CompactionReportPorts {
  readonly meters: CompactionObserver;
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly logger: Logger;
}

export class CompactionLog {
  readonly #ports: CompactionReportPorts;
  #startMs = 0;

  constructor(ports: CompactionReportPorts) {
    this.#ports = ports;
  }

  began(): void {
    const { meters, clock } = this.#ports;
    this.#startMs = clock.monotonicMs();
    meters.began();
  }

  slice(part: CompactedPart, work: () => void): void {
    this.#ports.meters.slice(part, work);
  }

  ended(compaction: FinishedCompaction, size: StateSize): void {
    const { meters, clock, logger } = this.#ports;
    meters.ended(compaction);
    logger.info('finished scheduled compaction', {
      'compact-revision': compaction.revision,
      took: goDurationText(clock.monotonicMs() - this.#startMs),
      'number-of-keys-compacted': compaction.removedRows,
      hash: compaction.hash,
      ...sizeFields(size),
    });
  }
}
