/**
 * Serves the web console's requests about this member, from its own console or, as peer requests,
 * from that of another member.
 */

import { EMPTY_BYTES } from '../../../base/bytes.ts';
import { PRODUCT_VERSION } from '../../../member/cluster/release.ts';
import type { Config } from '../../../member/config/config.ts';
import type { Member } from '../../../member/runtime/member.ts';
import type { MemberView } from '../../../member/runtime/member-view.ts';
import { transferLeadership } from '../../../member/runtime/tasks/async-calls.ts';
import type { MemberTasks } from '../../../member/runtime/tasks/member-tasks.ts';
import {
  MemberChoice,
  MemberFacts,
  SeriesRequest,
  SeriesResponse,
  SlowRequestsResponse,
  type Task,
} from '../../../pb/generated/console.ts';
import type { DiskMeters } from '../../../server/metrics-page/disk-series.ts';
import type { CertificateExpiry } from '../../../server/net/tls/certificate-expiry.ts';
import { RecentSyncs } from './recent-syncs.ts';
import type { RecordedSeries } from './recorded-series.ts';
import { shownConditions } from './shown-conditions.ts';

/**
 * The names are on the wire. `facts` is the member's status, `series` its recorded metrics,
 * `slow` its slow requests, and
 * `hand-over` a leadership transfer.
 */
export type StatusRpc = 'facts' | 'series' | 'slow' | 'defragment' | 'hand-over';

export interface MemberStatusPorts {
  readonly member: MemberView &
    Pick<Member, 'raft' | 'etcdComparison'> & { readonly tasks: Pick<MemberTasks, 'rollbackSize'> };
  readonly disk: DiskMeters;
  readonly certificates: CertificateExpiry;
  /** Brings the member's meters up to date. */
  readonly collect: () => Promise<void>;
}

export class MemberStatusHandler {
  /** Undefined if this member does not serve a console. */
  series: RecordedSeries | undefined;
  readonly downloads = new Set<Task>();
  readonly #config: Config;
  readonly #ports: MemberStatusPorts;
  readonly #member: MemberStatusPorts['member'];
  readonly #syncs = new RecentSyncs();

  constructor(config: Config, ports: MemberStatusPorts) {
    this.#config = config;
    this.#ports = ports;
    this.#member = ports.member;
  }

  /** Each handler resolves to the encoded response. */
  readonly requests: Readonly<Record<StatusRpc, (body: Uint8Array) => Promise<Uint8Array>>> = {
    facts: async () => MemberFacts.encode(this.#facts()),
    series: async (body) =>
      SeriesResponse.encode(
        this.series?.of(SeriesRequest.decode(body).isDay) ?? SeriesResponse.create(),
      ),
    slow: async () => SlowRequestsResponse.encode(await this.#slowRequests()),
    defragment: async () => this.#member.defragment().then(() => EMPTY_BYTES),
    'hand-over': async (body) => this.#moveLeader(MemberChoice.decode(body)),
  };

  #facts(): MemberFacts {
    const { size, quota, raft, store, clock, conditions, verdict } = this.#member;
    const counts = this.#ports.disk.wal.syncSeconds.cumulativeCounts();
    return {
      productVersion: PRODUCT_VERSION,
      size: size.totalBytes,
      sizeInUse: Math.round(size.inUseBytes),
      rollbackSize: this.#member.tasks.rollbackSize?.bytes ?? 0,
      quota: quota.bytes,
      applied: raft.appliedIndex,
      synced: raft.status.persistedIndex,
      conditions: shownConditions(conditions),
      leaderPriority: this.#member.leaderPriority.priority,
      ...this.#syncs.facts(counts, clock),
      tasks: [...store.tasks, ...this.downloads],
      isDiverged: verdict.isDiverged,
      differing: [...verdict.differing],
      redirectReason: this.#member.redirection.cause?.trouble ?? '',
      expiring: this.#ports.certificates.expiring(),
      comparison: this.#comparison(),
    };
  }

  #comparison(): MemberFacts['comparison'] {
    const { counts, peers } = this.#member.etcdComparison;
    const { sinceMs, appliedEntries, equal, different, last } = counts;
    if (sinceMs === undefined || (peers.length === 0 && last === undefined)) return undefined;
    return {
      sinceMs,
      appliedEntries,
      equal,
      different,
      lastMs: last?.timeMs ?? 0,
      lastRevision: last?.revision ?? 0,
      peers: peers.map(({ name, method, last: result, pausedUntilMs = 0 }) => ({
        name,
        method,
        lastMs: result?.timeMs ?? 0,
        lastRevision: result?.revision ?? 0,
        isEqual: result?.isEqual ?? false,
        pausedUntilMs: Math.round(pausedUntilMs),
      })),
    };
  }

  async #slowRequests(): Promise<SlowRequestsResponse> {
    await this.#ports.collect();
    const member = this.#config.name;
    return {
      requests: this.#member.meters.requests.slow.recent.map((call) => ({ ...call, member })),
      notAsked: [],
    };
  }

  #moveLeader({ id }: MemberChoice): Promise<Uint8Array> {
    return transferLeadership(this.#member, id).then(() => EMPTY_BYTES);
  }
}
