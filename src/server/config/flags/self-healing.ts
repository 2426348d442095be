/** Flags with which a cluster looks after itself; etcd has none of them. */
import { flag } from '../flag.ts';
import { bool, durationWithUnit, fail, type Kind, strings, text } from '../kinds.ts';

const HOUR_MS = 3_600_000;

/** `168`, meant as hours, would delete all earlier backups. */
const retention = durationWithUnit(1000);
const ownDuration = durationWithUnit();
/** `3600000`, meant as milliseconds like etcd's `election-timeout`, would be 3.6 ms. */
const longDuration = durationWithUnit(100);

/** A YAML list, or one text with commas or white space between the keys. */
const keyList: Kind<readonly string[]> = {
  ...strings,
  parse: (given) => {
    const keys = given.split(/[\s,]+/).filter((key) => key !== '');
    // A template with empty variables must not switch encryption off.
    return keys.length === 0 && given.includes(',') ? fail('has commas, but no key') : keys;
  },
  fromYaml: (value) =>
    keyList.parse(typeof value === 'string' ? value : strings.fromYaml(value).join()),
};

export const SELF_HEALING_FLAGS = {
  'backup-url': flag(text, '', 'Where backups go: a folder, or s3://bucket/prefix.'),
  'backup-interval': flag(longDuration, 6 * HOUR_MS, 'Time between two snapshots in the backup.'),
  'backup-log-interval': flag(ownDuration, 10_000, 'Time within which a write is in the backup.'),
  'backup-retention': flag(retention, 168 * HOUR_MS, 'How far back a restore can go; 0 keeps all.'),
  'backup-age-recipients': flag(
    keyList,
    [],
    'Comma-separated age public keys (age1...) to which backups are encrypted.',
  ),
  'auto-reclaim-space': flag(
    bool,
    false,
    'Compact and defragment near the quota, and clear NOSPACE when there is room.',
  ),
  'auto-reclaim-retention': flag(longDuration, 300_000, 'History that --auto-reclaim-space keeps.'),
  'auto-promote-learners': flag(bool, false, 'Make learners voters when they are in sync.'),
  'absent-member-time': flag(
    longDuration,
    0,
    'Name members in health and metrics that are away for so long; 0 never does.',
  ),
  'auto-repair-interval': flag(
    longDuration,
    0,
    'Interval between KV hash comparisons with the peers; repairs diverged, corrupt or lost data. 0 disables.',
  ),
  'slow-disk-threshold': flag(
    ownDuration,
    0,
    'Hand leadership over when syncs take so long, and measure the disk at the start; 0 does neither.',
  ),
  'limits-file': flag(text, '', 'YAML file with limits by user, certificate name and prefix.'),
  'auto-reload': flag(bool, false, 'Read the configuration again on SIGHUP, and when it changes.'),
} as const;
