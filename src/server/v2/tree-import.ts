/**
 * Brings the keys that a real etcd had in its own store for this API into the cluster's: once, when
 * nobody has written to the tree yet.
 */
import type { Logger } from '../../base/ports/logger.ts';
import type { Scheduler } from '../../base/ports/scheduler.ts';
import { INDEX_KEY, type Row } from '../../v2/index.ts';
import { type Proposer, proposeAsRoot, transaction } from './transaction.ts';

/** Rows and bytes of one transaction, so that it stays far below what a request may take. */
const ROWS_AT_ONCE = 500;
const BYTES_AT_ONCE: number = 256 * 1024;
/** Time until another try, when the cluster has no leader, for example. */
const RETRY_MS = 500;

export interface TreeImportPorts {
  readonly member: Proposer;
  readonly scheduler: Scheduler;
  readonly logger: Logger;
  /** Called when the cluster has the rows for good, or has others already. */
  readonly settled: () => void;
}

export class TreeImport {
  readonly #rows: readonly Row[];
  readonly #ports: TreeImportPorts;
  #isStopped = false;

  /** `rows`: the one with the index comes last, and makes all others count. */
  constructor(rows: readonly Row[], ports: TreeImportPorts) {
    this.#rows = [
      ...rows.filter(({ key }) => key !== INDEX_KEY),
      ...rows.filter(({ key }) => key === INDEX_KEY),
    ];
    this.#ports = ports;
  }

  stop(): void {
    this.#isStopped = true;
  }

  /** Calls `done` when it has ended. */
  run(done: () => void): void {
    const { logger, settled } = this.#ports;
    this.#from(0, (isTaken) => {
      if (isTaken) logger.info("imported etcd's v2 keys", { rows: this.#rows.length });
      else logger.warn("did not import etcd's v2 keys: the cluster already has other v2 keys");
      settled();
      done();
    });
  }

  #from(first: number, done: (isTaken: boolean) => void): void {
    if (this.#isStopped) return;
    if (first >= this.#rows.length) return done(true);
    const { member, scheduler, logger } = this.#ports;
    const put = this.#batch(first);
    proposeAsRoot(member, transaction({ put }, 0), (outcome) => {
      const { error } = outcome;
      if (error !== undefined) {
        logger.warn("failed to import etcd's v2 keys; retrying", { error });
        scheduler.after(RETRY_MS, () => this.#from(first, done));
      } else if (outcome.response.succeeded) this.#from(first + put.length, done);
      else done(false);
    });
  }

  #batch(first: number): Row[] {
    const batch: Row[] = [];
    let bytes = 0;
    for (const row of this.#rows.slice(first, first + ROWS_AT_ONCE)) {
      if (batch.length > 0 && bytes + row.value.length > BYTES_AT_ONCE) break;
      batch.push(row);
      bytes += row.value.length + row.key.length;
    }
    return batch;
  }
}
