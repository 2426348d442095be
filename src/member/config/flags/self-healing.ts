/** Flags for backup and self-healing; etcd has none of them. */
import { ownFlag } from '../flag.ts';
import { bool, durationWithUnit, fail, type Kind, strings, text, urls } from '../kinds.ts';

const HOUR_MS = 3_600_000;

/** In YAML, a plain `168` meant as hours would be 168 ns, and delete all earlier backups. */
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
    if (keys.length > 0 || given === '') return keys;
    return fail(
      `the list has ${given.includes(',') ? 'commas' : 'white space'}, but no public key`,
    );
  },
  fromYaml: (value) =>
    keyList.parse(typeof value === 'string' ? value : strings.fromYaml(value).join()),
};

export const SELF_HEALING_FLAGS = {
  'backup-url': ownFlag(
    text,
    '',
    'Location of the continuous backup, for point-in-time restore: a directory that all members share, or s3://bucket/prefix. Empty disables backups.',
  ),
  'backup-interval': ownFlag(
    longDuration,
    6 * HOUR_MS,
    'Interval between full snapshots in the backup.',
  ),
  'backup-log-interval': ownFlag(
    ownDuration,
    10_000,
    'Interval between uploads of new Raft log entries to the backup. If all members are lost, so are the writes of this interval and of one upload (the RPO).',
  ),
  'backup-retention': ownFlag(
    retention,
    168 * HOUR_MS,
    'How far back a point-in-time restore can go. Older backup files are deleted. 0 keeps all.',
  ),
  'backup-age-recipients': ownFlag(
    keyList,
    [],
    'Public keys (age1...) to which backups are encrypted with age. If empty, backups are not encrypted.',
  ),
  'auto-reclaim-space': ownFlag(
    bool,
    false,
    'Compact and defragment when the database reaches 80% of its quota, and clear the NOSPACE alarm once it is below 90%.',
  ),
  'auto-reclaim-retention': ownFlag(
    longDuration,
    300_000,
    'Age of the oldest key history that --auto-reclaim-space keeps when it compacts.',
  ),
  'auto-promote-learners': ownFlag(
    bool,
    false,
    'Promote learners to voting members once they have caught up with the leader.',
  ),
  'auto-rejoin': ownFlag(
    bool,
    false,
    'Have a member whose data is lost or corrupt replaced by a new one, and bootstrap only if every initial member responds that it has no data.',
  ),
  'auto-join-urls': ownFlag(
    urls(''),
    [],
    'Peer URLs of members that may add themselves to the running cluster as learners, when they start without data. Requires --auto-rejoin.',
  ),
  'absent-member-time': ownFlag(
    longDuration,
    0,
    'Report a member in /health and in metrics once it has been unreachable, or has not started, for this long. It is not removed. 0 disables.',
  ),
  'auto-repair-interval': ownFlag(
    longDuration,
    0,
    'Interval between KV hash comparisons with the other members. A member that has diverged is restored from the leader. Implies --auto-rejoin. 0 disables.',
  ),
  'slow-disk-threshold': ownFlag(
    ownDuration,
    0,
    'WAL fsync latency at which a leader transfers leadership to a member with a faster disk. Also enables a short disk benchmark at startup. 0 disables both.',
  ),
  'limits-file': ownFlag(
    text,
    '',
    'Path to a YAML file of quotas and rate limits by user, certificate common name or key prefix. It is reloaded when it changes.',
  ),
  'auto-reload': ownFlag(
    bool,
    false,
    'Reload --config-file and the JWT keys when they change, and on SIGHUP. Settings that need a restart are logged.',
  ),
} as const;
