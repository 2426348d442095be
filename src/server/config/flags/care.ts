/** Flags with which a cluster looks after itself; etcd has none of them. */
import { flag } from '../flag.ts';
import { bool, duration, text } from '../kinds.ts';

const HOUR_MS = 3_600_000;

export const CARE_FLAGS = {
  'backup-url': flag(text, '', 'Where backups go: a folder, or s3://bucket/prefix.'),
  'backup-interval': flag(duration, 6 * HOUR_MS, 'Time between two snapshots in the backup.'),
  'backup-log-interval': flag(duration, 10_000, 'Time within which a write is in the backup.'),
  'backup-retention': flag(duration, 168 * HOUR_MS, 'How far back a restore can go; 0 keeps all.'),
  'auto-reclaim-space': flag(
    bool,
    false,
    'Compact and defragment near the quota, and clear NOSPACE when there is room.',
  ),
  'auto-reclaim-retention': flag(duration, 300_000, 'History that --auto-reclaim-space keeps.'),
  'auto-promote-learners': flag(bool, false, 'Make learners voters when they are in sync.'),
  'absent-member-time': flag(
    duration,
    0,
    'Name members in health and metrics that are away for so long; 0 never does.',
  ),
  'auto-repair-interval': flag(
    duration,
    0,
    "Compare the state with the majority's so often; replace a wrong, damaged or lost one. 0 never does.",
  ),
  'slow-disk-threshold': flag(
    duration,
    0,
    'Hand leadership over when syncs take so long, and measure the disk at the start; 0 does neither.',
  ),
  'limits-file': flag(text, '', 'YAML file with limits by user, certificate name and prefix.'),
  'auto-reload': flag(bool, false, 'Read the configuration again on SIGHUP, and when it changes.'),
} as const;
