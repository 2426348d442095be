/** Texts of the Cluster, Maintenance and Charts pages. */
import { ago, clockTime, count, dateTime, duration, millis, percent, size } from '../numbers.ts';
import { some } from './plural.ts';

export const cluster = {
  verdicts: {
    healthy: 'The cluster is healthy',
    unknown: 'Cluster status unknown',
    noQuorum: 'No leader: quorum is lost, and all writes fail',
    election: 'No leader: writes wait for an election',
    cutOff: 'This member cannot reach a quorum',
    tooFewSynced: 'Too few members are synced: writes may stall',
    lastFailure: 'One more failure stops all writes',
    reduced: (spare: number) => `Fault tolerance is reduced to ${some(spare, 'more failure')}`,
  },
  lastKnown: 'Below is the last known state, which may have changed.',
  ledBy: (members: number, leader: string, ms: number) =>
    `${some(members, 'member')}. ${leader} has been the leader for at least ${duration(ms)}.`,
  tolerates: (spare: number) =>
    spare === 0
      ? 'It has no fault tolerance, which takes at least 3 voting members.'
      : `It tolerates ${some(spare, 'member failure')}.`,
  membersDown: (names: readonly string[]) =>
    `${names.join(', ')} ${names.length === 1 ? 'is' : 'are'} unreachable.`,
  membersUnsynced: (names: readonly string[]) =>
    `Connected, but not known to have synced recent writes: ${names.join(', ')}. Stop no other member until that is resolved.`,
  votersReached: (up: number, voters: number, needed: number, isVoter: boolean) =>
    `This member reaches ${up} of ${some(voters, 'voting member')}${isVoter ? ', including itself' : ''}. A quorum is ${needed}.`,
  noQuorumSteps: [
    'Check another member. If it has a leader, only this member is cut off.',
    'Start the members that are down with their data directories, and check the network between the peer URLs. The cluster then recovers by itself.',
    'Only if a majority is lost for good, follow “Recover from a lost quorum” in the manual (docs/guide/lost-quorum.md). It keeps the data of a surviving member, which is usually newer than a backup.',
  ],
  electionSteps: [
    'An election normally takes a few seconds. This page updates by itself.',
    'If it takes longer, check the server logs for slow disks and network errors.',
  ],
  findings: {
    corrupt: [
      'Data corruption detected (CORRUPT)',
      'Writes are rejected. Replace the member that has diverged, then clear the alarm.',
    ],
    noSpace: [
      'The database quota is exceeded (NOSPACE)',
      'Reads and deletes still work. Other writes are rejected until you reclaim space and clear the alarm.',
    ],
    learnerDown: (name: string) => [
      `Learner ${name} is unreachable`,
      'A learner does not vote, so quorum and fault tolerance are not affected.',
    ],
    noNewConnections: (name: string) => [
      `New connections to ${name} fail`,
      'The existing connections still work, but a restart of either member would separate them.',
    ],
    expiring: (name: string, timeMs: number) => [
      `A certificate of ${name} expires on ${dateTime(timeMs)}`,
      'New connections will then fail. Overwrite the file with a renewed one; no restart is needed.',
    ],
    expired: (name: string, timeMs: number) => [
      `A certificate of ${name} expired on ${dateTime(timeMs)}`,
      'New connections that depend on it fail. Overwrite the file with a renewed one before any member restarts.',
    ],
    nearlyFull: (name: string, share: number) => [
      `${name} has used ${percent(share)} of its quota`,
      'When it reaches the quota, the whole cluster rejects writes.',
    ],
    nearlyFullOnEtcd: (name: string, share: number) => [
      `After a rollback to etcd, ${name} would use ${percent(share)} of its quota`,
      'etcd needs more space for the same data. Reclaim space or raise the quota before you roll back.',
    ],
    behind: (name: string, n: number) => [
      `${name} is ${count(n)} raft entries behind`,
      'Its clients may wait, or read stale data. Check its disk and its network.',
    ],
    stalled: (name: string) => [
      `${name} is stalled; its disk may hang`,
      'It does not count towards the quorum. Check its disk, or replace the member.',
    ],
    condition: (name: string, condition: string) => [
      {
        space: `${name} is above its quota`,
        members: `${name} reports an absent member`,
        disk: `The disk of ${name} is slower than --slow-disk-threshold`,
      }[condition] ?? `${name} reports the condition “${condition}”`,
    ],
    redirecting: (name: string, reason: string) => [
      `${name} is redirecting its clients to other members`,
      { disk: 'Its disk does not keep up.', lagging: 'It lags behind the leader.' }[reason] ??
        'It is cut off from the leader or the quorum.',
    ],
    diverged: (name: string) => [
      `The data of ${name} differs from that of a quorum`,
      'It rejects clients. Unless automatic repair is on, keep a copy of its data directory, and replace the member.',
    ],
    differsFromEtcd: (name: string) => [
      `The data of ${name} differs from etcd's`,
      'Either side may be wrong. Keep the data directories, and find the keys that differ with “etcdutl-ts diff --cluster”.',
    ],
    differing: (names: string) => [
      `Members have different data: ${names}`,
      'A member that started into this tie rejects clients; the others may give different results. Start any member that is down. “etcdutl-ts diff --cluster” shows the keys that differ, and the manual how to break a tie.',
    ],
    repairing: (name: string) => [
      `${name} is repairing diverged data`,
      'It rejects clients until the repair is complete.',
    ],
    noBackup: (name: string) => [
      `The backup is failing on ${name}`,
      'Recent writes may not be restorable.',
    ],
    starved: (name: string, ms: number) => [
      `${name} was paused, or lacks CPU time: WAL fsync p99 is ${millis(ms)}`,
      'Check the load of its host, and its CPU limit.',
    ],
    slowDisk: (name: string, ms: number) => [
      `Slow disk on ${name}: WAL fsync p99 is ${millis(ms)}`,
      'Give the member a dedicated SSD.',
    ],
  },
  slowSyncMeans: {
    voter: 'This delays writes, and can cause elections.',
    learner: 'A learner does not vote, so writes are not delayed until it is promoted.',
  },
  seeCharts: 'View charts',
  member: 'Member',
  members: 'Members',
  allMembers: 'All members',
  thisOne: 'this member',
  status: 'Status',
  up: 'Up',
  notSynced: 'Not synced',
  down: 'Unreachable',
  notStarted: 'Not started',
  notKnown: 'Unknown',
  downSince: (timeMs: number, ms: number) =>
    `since ${ms < 86_400_000 ? clockTime(timeMs) : dateTime(timeMs)} (${duration(ms)})`,
  downAtLeast: (ms: number) => `for at least ${duration(ms)}`,
  role: 'Role',
  memberRoles: { leader: 'Leader', follower: 'Follower', learner: 'Learner', voter: 'Voter' },
  leaderPriority: (priority: number) => `priority ${priority}`,
  behind: 'Raft lag',
  sizeOfQuota: 'Database size',
  partOf: (part: number, whole: number) => `${size(part)} of ${size(whole)}`,
  diskP99: 'WAL fsync p99',
  version: 'Version',
  runsEtcd: 'etcd (no statistics)',
  memberId: 'Member ID',
  peerUrls: 'Peer URLs',
  troubleshoot: 'Troubleshoot',
  troubleshootTitle: (name: string) => `Troubleshoot ${name}`,
  troubleshootSteps: [
    'Check that its process is running, and read its log. If it restarts with its data directory, it catches up by itself.',
    'Check that the other members can connect to its peer URLs. If the command below succeeds, the fault is in the network or the peer certificates.',
    'If its host or its data is lost for good, replace the member.',
  ],
  replace: 'Replace…',
  replaceTitle: (name: string) => `Replace ${name}`,
  replaceMeans:
    'This command removes the member, adds a new one with the same name and peer URLs, and prints the settings with which to start it on an empty data directory. For another host, add --peer-urls.',
  space: 'Space usage',
  measured: (ms: number) => `Checked ${ago(ms)}`,
  what: 'Content',
  share: 'Share',
  otherKeys: (prefix: string) => (prefix === '' ? 'Other keys' : `Other keys under ${prefix}`),
  otherData: 'Other data and overhead',
  freeable: 'Reclaimable by defragmentation',
  slow: {
    title: 'Slow requests',
    none: 'No request has been slow since the members started.',
    noneAmongOthers: 'The other members report no slow request since they started.',
    notAsked: (names: string) => `Not included, because they do not respond or run etcd: ${names}`,
    time: 'Time',
    client: 'Client',
    request: 'Request',
    took: 'Duration',
    response: 'Response size',
  },
  comparisonOf: (name: string) => `${name}, compared with etcd`,
  followingSince: 'Following since',
  entriesApplied: 'Entries applied',
  comparisons: 'Comparisons',
  comparisonCounts: (equal: number, different: number) =>
    `${count(equal)} equal, ${count(different)} different`,
  lastComparison: 'Last comparison',
  comparedAt: (age: string, revision: number) => `${age}, at revision ${count(revision)}`,
  comparisonMethods: {
    scans: 'The whole database is compared.',
    compactions: 'The hash of each compaction is compared.',
    'no compaction':
      'Nothing is compared until the cluster is compacted, since a scan would delay writes at etcd.',
    'old release': 'Nothing is compared: before 3.5.10, etcd stores no reliable hash.',
    'not connected': 'Nothing is compared, since this member is not connected.',
  } as Record<string, string>,
  comparisonResult: (isEqual: boolean, when: string) =>
    `${isEqual ? 'Equal' : 'Different'} ${when}`,
  comparisonPaused: (time: string) =>
    `Paused until ${time}, after a slow response. Only older compactions are compared.`,
  backups: 'Backups',
  noBackupUrl:
    'Continuous backup is not configured on this member.\nSet --backup-url for point-in-time restore.',
  location: 'Location',
  encrypted: 'encrypted',
  restorableFrom: 'Restorable from',
  restorableTo: 'Restorable to',
  restorePoint: (ms: number, revision: number) => `${dateTime(ms)}, revision ${count(revision)}`,
  newestSnapshot: 'Newest snapshot',
  noRestorePoint: 'Nothing can be restored yet: the backup has no snapshot of this cluster.',
  backupUnverified:
    'The newest point may not be restorable: a snapshot is not verified yet, or a log segment is missing.',
  backupUnreadable: (reason: string) => `Failed to list the backup location: ${reason}`,
  makeLeader: 'Make leader',
  makeLeaderTitle: (name: string) => `Transfer leadership to ${name}?`,
  makeLeaderMeans: 'Writes pause briefly during the transfer.',
  learner: {
    add: 'Add learner',
    means: 'A learner gets a copy of all data. It does not vote until you promote it.',
    peerUrl: 'Peer URL',
    needsTls: 'The other members have https peer URLs, so the learner needs one too.',
    needsVoters:
      'Until that is resolved, the cluster accepts no new member, not even a learner. Start what is down, or remove it if it is lost for good.',
    justConnected: 'A voting member has only just connected. Try again in a few seconds.',
    startCommand: 'Start command',
    startTitle: (name: string) => `${name} was added. Now start it`,
    startMeans:
      'Run this on its host, with the quota and timeouts of the other members. It serves clients only on a private socket. Before you promote it, restart it with client URLs and their TLS flags.',
    addTlsFlags: 'Also add the --peer-* TLS flags of the other members.',
  },
  promote: 'Promote',
  promoteTitle: (name: string) => `Promote ${name} to a voting member?`,
  promoteMeans: 'It then counts towards the quorum, and cannot become a learner again.',
  remove: 'Remove',
  removeTitle: (name: string) => `Remove ${name} from the cluster?`,
  removeMeans: 'The member stops, and cannot rejoin with its data. This cannot be undone.',
  afterRemoval: (voters: number, spare: number) =>
    `The cluster will have ${some(voters, 'voting member')}, and tolerate ${some(spare, 'failure')}.`,
  removesSelf: 'This member serves the console that you are using, so this page will stop working.',
  removeRefused: (up: number, voters: number) =>
    `This member cannot be removed: only ${up} of the remaining ${some(voters, 'voting member')} would be up, which is no quorum.`,
  disarmCorrupt: 'Clear CORRUPT alarm',
  disarmMeans:
    'The cluster accepts writes again. If a member has still diverged, its clients keep reading incorrect data.',
  diskSpace: 'Disk space',
  reclaim: 'Reclaim space',
  reclaimMeans:
    'Reclaiming space runs these steps in order. Keep this tab open until they are done.',
  compaction: 'Compaction',
  compactHistory: 'Compact history',
  compactBefore: 'Discard history older than',
  compactMeans:
    'Current values are kept. Older versions and deleted keys can no longer be read or restored, and watches that are further behind are cancelled. This cannot be undone.',
  historyKept: (from: number, to: number) => `Revisions ${count(from)} to ${count(to)} are kept.`,
  defragmentation: 'Defragmentation',
  defragment: 'Defragment',
  defragmentAll: 'Defragment all members',
  defragmentTitle: (name: string) => `Defragment ${name}?`,
  defragmentMeans:
    'This returns the space of compacted history to the file system, one member at a time. It adds disk load while it runs.',
  defragmented: (name: string) => `Defragmented ${name}.`,
  wouldFree: (all: string, free: number) => `${all}, of which ${size(free)} is reclaimable`,
  freedNothing: 'Nothing freed',
  skipped: { down: 'is unreachable, and is skipped', etcd: 'runs etcd: use etcdctl defrag' },
  nospaceAlarm: 'NOSPACE alarm',
  clearNospace: 'Clear NOSPACE alarm',
  clearNospaceMeans: 'The cluster accepts writes again, until a member exceeds its quota.',
  usesOfQuota: (name: string, used: number, quota: number) =>
    `${name} uses ${size(used)} of its ${size(quota)} quota`,
  stillFull: (members: string) => `There is still no room for writes: ${members}.`,
  nearlyFull: (members: string) => `Writes fail when a member reaches its quota, and ${members}.`,
  makeRoom:
    'Delete keys that the Usage page shows, and reclaim space with less history, or raise --quota-backend-bytes.',
  unmeasured: (names: string) =>
    `The alarm was not cleared, since the size of ${names} is unknown. Run etcdctl defrag there, and then clear the alarm.`,
  nothingToClear: 'Not raised',
  noAlarm: 'There is no NOSPACE alarm.',
  snapshot: 'Snapshot',
  downloadSnapshot: 'Download snapshot',
  snapshotSent: (file: string) => `The member has sent all of ${file}.`,
  snapshotFailed: (file: string, reason: string) =>
    `The download of ${file} failed: ${reason}. Do not use that file.`,
  snapshotUnconfirmed: (file: string, reason: string) =>
    `The download of ${file} may have failed, since the member did not confirm it: ${reason}. Download it again.`,
  snapshotMeans:
    'A snapshot holds this member’s keys, history, leases and users, including password hashes. Store it securely.',
  noSnapshot:
    'While authentication is disabled, the console offers no snapshot if it is read-only, or if v2 auth is enabled: a snapshot holds password hashes. Use etcdctl snapshot save, or with v2 auth, the continuous backup.',
  period: 'Period',
  periods: { hour: 'Last hour', day: 'Last 24 hours' },
  nothingRecorded:
    'No samples yet. A member that has the console enabled records every 5 seconds for an hour, and every minute for a day.',
  noSamplesOf: (names: readonly string[]) => `No data from ${names.join(', ')}`,
  asTable: 'Show as table',
  asChart: 'Show as chart',
  copyQuery: 'Copy Prometheus query',
  charts: {
    writes: 'Writes',
    reads: 'Reads',
    latency: 'Request latency',
    disk: 'Disk latency',
    size: 'Database size',
    memory: 'Memory',
    connections: 'Clients',
    raft: 'Raft',
    tolerance: 'Fault tolerance',
  },
  measures: {
    puts: 'Puts/s',
    deletes: 'Deletes/s',
    reads: 'Reads/s',
    events: 'Watch events/s',
    slow: 'Slow requests/s',
    p50: 'Median',
    p99: 'p99',
    sync: 'WAL fsync p99',
    commit: 'Backend commit p99',
    size: 'On disk',
    inUse: 'In use',
    memory: 'Resident',
    connections: 'Connections',
    watchers: 'Watchers',
    pending: 'Pending proposals',
    elections: 'Leader changes',
    spare: 'Spare voters',
  },
};
