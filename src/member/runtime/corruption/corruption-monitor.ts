/** Runs the leader's periodic corruption checks, and raises their alarms. */
import { goDurationText } from '../../../base/go-duration.ts';
import type { MemberId } from '../../../base/ids.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import { AlarmAction, AlarmRequest, AlarmType } from '../../../pb/index.ts';
import { hexId } from '../../cluster/member.ts';
import type { MemberView } from '../member-view.ts';
import type { PeriodicTasks } from '../periodic-tasks.ts';
import { CompactionCheck } from './compaction-check.ts';
import { type AskPeers, askPeersOver, type RemoteHashes } from './peer-hashes.ts';
import { periodicCheck } from './periodic-check.ts';

export interface CorruptionMonitorOptions {
  /** Interval of the full KV hash comparison; 0 or less disables it. */
  readonly corruptCheckTimeMs: number;
  /** Interval of the compaction hash comparison; 0 disables it. */
  readonly compactHashCheckTimeMs: number;
  readonly requestTimeoutMs: number;
}

export interface CorruptionMonitorPorts {
  readonly periodic: PeriodicTasks;
  readonly logger: Logger;
  readonly remoteHashes: RemoteHashes;
}

export type MonitoredMember = Pick<
  MemberView,
  'store' | 'cluster' | 'alarms' | 'raft' | 'linearizable' | 'propose'
>;

export class CorruptionMonitor {
  readonly #options: CorruptionMonitorOptions;
  readonly #member: MonitoredMember;
  readonly #ports: CorruptionMonitorPorts;

  constructor(
    options: CorruptionMonitorOptions,
    member: MonitoredMember,
    ports: CorruptionMonitorPorts,
  ) {
    this.#options = options;
    this.#member = member;
    this.#ports = ports;
  }

  start(): void {
    const { remoteHashes, logger } = this.#ports;
    const { corruptCheckTimeMs, compactHashCheckTimeMs, requestTimeoutMs } = this.#options;
    const checks = this.#checkPorts(askPeersOver(remoteHashes, logger));
    if (corruptCheckTimeMs > 0) {
      logger.info('enabled corruption checking', {
        'local-member-id': hexId(this.#member.cluster.localId),
        interval: goDurationText(corruptCheckTimeMs),
      });
      this.#repeat(corruptCheckTimeMs, () => periodicCheck(checks));
    }
    if (compactHashCheckTimeMs > 0) {
      const compactions = new CompactionCheck(requestTimeoutMs, checks);
      this.#repeat(compactHashCheckTimeMs, () => compactions.run());
    }
  }

  #checkPorts(askPeers: AskPeers) {
    const member = this.#member;
    const { logger } = this.#ports;
    return { member, askPeers, logger, raise: (suspect: MemberId) => this.#raise(suspect) };
  }

  /** Runs `check` every `intervalMs` while this member is the leader. */
  #repeat(intervalMs: number, check: () => Promise<void>): void {
    this.#ports.periodic.atFixedRate({
      purpose: 'check hash KV',
      intervalMs,
      run: () => (this.#member.raft.isLeader ? check() : undefined),
    });
  }

  /** Raises the CORRUPT alarm for a member, unless it is raised already. */
  #raise(memberID: MemberId): void {
    const member = this.#member;
    const alarm = AlarmType.CORRUPT;
    if (this.#ports.periodic.isStopped || member.alarms.has(memberID, alarm)) return;
    const request = AlarmRequest.create({ action: AlarmAction.ACTIVATE, memberID, alarm });
    member.propose('alarm', request, ({ error }) => {
      // The next check finds the same mismatch, and retries.
      if (error !== undefined) this.#ports.logger.warn('failed to raise alarm', { error });
    });
  }
}
