/**
 * The duties of a member besides taking part in raft, such as comparing its state with the others'.
 * Each runs from `start` to `stop` on timers of its own, and asks the member for its state each
 * time.
 */
import type { Clock } from '../../../base/ports/clock.ts';
import { TakeoverCleanup, type TakeoverCleanupPorts } from '../../storage/takeover-cleanup.ts';
import {
  CorruptionMonitor,
  type CorruptionMonitorPorts,
} from '../corruption/corruption-monitor.ts';
import { type MemberOptions, requestTimeoutOf } from '../member-options.ts';
import type { MemberView } from '../member-view.ts';
import { AutoCompaction } from './auto-compaction.ts';
import { MemberVersioning, type MemberVersioningPorts } from './member-versioning.ts';
import { QuotaWatch } from './quota-watch.ts';

export type MemberTasksPorts = MemberVersioningPorts &
  CorruptionMonitorPorts &
  TakeoverCleanupPorts & { readonly clock: Clock };

interface Duty {
  start(): void;
  stop(): void;
}

export class MemberTasks {
  readonly versions: MemberVersioning;
  readonly #tasks: Duty[];

  constructor(options: MemberOptions, member: MemberView, ports: MemberTasksPorts) {
    this.versions = new MemberVersioning(options, member, ports);
    const requestTimeoutMs = requestTimeoutOf(options);
    this.#tasks = [
      this.versions,
      new CorruptionMonitor({ ...options, requestTimeoutMs }, member, ports),
      new QuotaWatch({ ...ports, member }),
      new TakeoverCleanup(ports),
    ];
    const { autoCompactionRetention } = options;
    if (autoCompactionRetention !== undefined) {
      this.#tasks.push(new AutoCompaction(autoCompactionRetention, { ...ports, member }));
    }
  }

  start(): void {
    for (const task of this.#tasks) task.start();
  }

  stop(): void {
    for (const task of this.#tasks) task.stop();
  }
}
