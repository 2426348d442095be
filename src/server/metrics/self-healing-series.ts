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
      'Age of the oldest write that is not in the backup; on the leader.',
      () => (log?.isInCharge === true ? log.unsavedMs() / 1000 : undefined),
    ),
    gauge(
      'etcd_ts_backup_snapshot_timestamp_seconds',
      'Time of the newest snapshot in the backup; on the leader.',
      () => log?.series && (log.series.base?.atMs ?? 0) / 1000,
    ),
    counted(
      'etcd_ts_backup_failures_total',
      'Failed attempts to back up.',
      'part',
      () => backups?.failures,
    ),
  ];
}

function healingSeries({ space, learners, absences, repair, disk }: SelfHealing): Series[] {
  return [
    counted(
      'etcd_ts_space_actions_total',
      'Steps taken to reclaim space.',
      'action',
      () => space?.actions,
    ),
    {
      type: 'gauge',
      name: 'etcd_ts_prefix_bytes',
      help: 'Size of the keys and newest values under the largest prefixes.',
      read: () =>
        space?.prefixes.map((share) => ({
          labels: { prefix: prefixText(share) },
          value: share.bytes,
        })) ?? [],
    },
    counter(
      'etcd_ts_learner_promotions_total',
      'Learners that were promoted unasked.',
      () => learners?.promoted,
    ),
    {
      type: 'gauge',
      name: 'etcd_ts_member_absent_seconds',
      help: 'Time for which a member has not been connected to this one.',
      read: () =>
        absences?.absent.map(({ member, hasStarted, ms }) => ({
          labels: { id: hexId(member.id), name: member.name, started: String(hasStarted) },
          value: ms / 1000,
        })) ?? [],
    },
    counted(
      'etcd_ts_state_comparisons_total',
      "Comparisons of the state with the majority's.",
      'result',
      () => repair?.comparisons,
    ),
    gauge(
      'etcd_ts_state_repairing',
      'Whether a wrong state is being replaced.',
      () => repair && Number(repair.isRepairing),
    ),
    counter(
      'etcd_ts_state_repairs_total',
      'Wrong states that were replaced.',
      () => repair?.repairs,
    ),
    gauge(
      'etcd_ts_disk_slow',
      'Whether syncs of the log are over the threshold.',
      () => disk && Number(disk.isSlow),
    ),
    counter(
      'etcd_ts_disk_hand_overs_total',
      'Hand-overs because of a slow disk.',
      () => disk?.handOvers,
    ),
  ];
}

export function limitSeries(limits: RateLimiter): Series {
  return counted(
    'etcd_ts_limit_refusals_total',
    'Calls that were over a limit.',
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
      'Times that settings were read again.',
      'result',
      () => meters.results,
    ),
    gauge(
      'etcd_ts_settings_needing_restart',
      'Changed settings that take a restart.',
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
