/** The series of a member that looks after itself; each is shown only while its flag is set. */
import type { RateLimiter } from '../api/rate-limit/rate-limiter.ts';
import { hexId } from '../cluster/member.ts';
import { prefixText } from '../member/tasks/largest-prefixes.ts';
import type { SelfHealing } from '../self-healing/self-healing.ts';
import { counter, gauge, type NumberSeries, type Series } from './series.ts';

type Counts = Readonly<Record<string, number>>;

export function selfHealingSeries(selfHealing: SelfHealing): Series[] {
  return [...backupSeries(selfHealing), ...healingSeries(selfHealing)];
}

function backupSeries({ backups }: SelfHealing): Series[] {
  const log = backups?.log;
  return [
    gauge(
      'etcd_ts_backup_unsaved_seconds',
      'Age of the oldest write that is not yet in the continuous backup. Only the leader exports it.',
      () => (log?.isInCharge === true ? log.unsavedMs() / 1000 : undefined),
    ),
    gauge(
      'etcd_ts_backup_snapshot_timestamp_seconds',
      'Unix time of the newest snapshot in the continuous backup. Only the leader exports it.',
      () => log?.series && (log.series.base?.atMs ?? 0) / 1000,
    ),
    counted(
      'etcd_ts_backup_failures_total',
      'Total number of failed backup operations, by part: log, snapshot or retention.',
      'part',
      () => backups?.failures,
    ),
  ];
}

function healingSeries({ space, learners, absences, repair, disk }: SelfHealing): Series[] {
  return [
    counted(
      'etcd_ts_space_actions_total',
      'Total number of steps taken by --auto-reclaim-space, by action: compact, defragment or disarm.',
      'action',
      () => space?.actions,
    ),
    {
      type: 'gauge',
      name: 'etcd_ts_prefix_bytes',
      help: 'Size of the keys and current values under each of the largest key prefixes.',
      read: () =>
        space?.prefixes.map((share) => ({
          labels: { prefix: prefixText(share) },
          value: share.bytes,
        })) ?? [],
    },
    counter(
      'etcd_ts_learner_promotions_total',
      'Total number of learners that were promoted automatically.',
      () => learners?.promoted,
    ),
    {
      type: 'gauge',
      name: 'etcd_ts_member_absent_seconds',
      help: 'How long an absent member has been disconnected from this member.',
      read: () =>
        absences?.absent.map(({ member, hasStarted, ms }) => ({
          labels: { id: hexId(member.id), name: member.name, started: String(hasStarted) },
          value: ms / 1000,
        })) ?? [],
    },
    counted(
      'etcd_ts_state_comparisons_total',
      'Total number of KV hash comparisons with the other members, by result.',
      'result',
      () => repair?.comparisons,
    ),
    gauge(
      'etcd_ts_state_repairing',
      '1 while this member rejects clients because its KV hash differs from that of other members, otherwise 0.',
      () => repair && Number(repair.isRepairing),
    ),
    counter(
      'etcd_ts_state_repairs_total',
      "Total number of completed repairs of this member's diverged backend.",
      () => repair?.repairs,
    ),
    gauge(
      'etcd_ts_disk_slow',
      '1 while WAL fsync latency is above --slow-disk-threshold, otherwise 0.',
      () => disk && Number(disk.isSlow),
    ),
    counter(
      'etcd_ts_disk_hand_overs_total',
      'Total number of leadership transfers because of a slow disk.',
      () => disk?.handOvers,
    ),
  ];
}

export function limitSeries(limits: RateLimiter): Series {
  return counted(
    'etcd_ts_limit_refusals_total',
    'Total number of requests that were rejected by each rate limit.',
    'limit',
    () => limits.refusals,
  );
}

export interface ReloadMeters {
  readonly results: { applied: number; failed: number };
  /** Flags that have changed, and take a restart. */
  waiting: readonly string[];
}

export function reloadSeries(meters: ReloadMeters): Series[] {
  return [
    counted(
      'etcd_ts_reloads_total',
      'Total number of configuration reloads, by result: applied or failed.',
      'result',
      () => meters.results,
    ),
    gauge(
      'etcd_ts_settings_needing_restart',
      'Number of changed settings that take effect only after a restart.',
      () => meters.waiting.length,
    ),
  ];
}

function counted(
  name: string,
  help: string,
  label: string,
  counts: () => Counts | undefined,
): NumberSeries {
  const read = () =>
    Object.entries(counts() ?? {}).map(([text, value]) => ({ labels: { [label]: text }, value }));
  return { type: 'counter', name, help, read };
}
