/** The options of a cluster with given traits. */

import type { SelfHealingConfig } from '../../../src/member/config/self-healing-config.ts';
import type { ReplicationBounds } from '../../../src/member/runtime/member-options.ts';
import type { ProcessOptions } from '../member-process.ts';
import type { ClockSkew } from '../process-time.ts';
import type { SeededRandom } from '../seeded-random.ts';
import { OPTIONS_DEFAULT } from '../sim-member.ts';
import { AMPLE_SPACE, LITTLE_SPACE } from '../sim-row-files.ts';
import type { Traits } from './traits.ts';

export const CLOCK_RATE_MAX = 1.02;

export const BACKUP = {
  place: { folder: '' },
  recipients: [],
  backupIntervalMs: 4000,
  backupLogIntervalMs: 300,
  backupRetentionMs: 15_000,
};

/** Clocks that run a little fast or slow, and wall times that are minutes apart. */
export function skewOf(random: SeededRandom): ClockSkew {
  const rate = 1 / CLOCK_RATE_MAX + random.upTo(CLOCK_RATE_MAX - 1 / CLOCK_RATE_MAX);
  return { rate, wallOffsetMs: random.below(600_000) - 300_000 };
}

export function clusterOptionsOf(traits: Traits, random: SeededRandom) {
  const { founders, threads, distanceMs, invariantsMs } = traits;
  return {
    founders,
    threads,
    distanceMs,
    invariantsMs,
    legacyPermille: traits.legacy ? 400 : 0,
    priorities: traits.priorities ? random.shuffle([-1, 0, 1, 2, 2, 3]) : undefined,
    rowFiles: { none: undefined, ample: AMPLE_SPACE, little: LITTLE_SPACE }[traits.rowFiles],
  };
}

export function selfHealingOf(traits: Traits): SelfHealingConfig {
  return {
    autoReclaimRetentionMs: traits.reclaims ? 2000 : undefined,
    autoPromoteLearners: traits.promotes,
    autoRejoin: traits.healing !== 'none',
    autoJoinUrls: [],
    absentMemberTimeMs: traits.absentMemberTimeMs,
    autoRepairIntervalMs: traits.healing === 'repair' ? 4000 : 0,
    slowDiskThresholdMs: traits.slowDiskThresholdMs,
  };
}

export function memberOptionsOf(traits: Traits, random: SeededRandom): ProcessOptions {
  const { memory } = OPTIONS_DEFAULT;
  const shares = { ...memory.shares, requestQueue: traits.requestQueueBytes };
  return {
    ...OPTIONS_DEFAULT,
    // Many traits are options of the same name.
    ...traits,
    ...(traits.compares && { corruptCheckTimeMs: 300, compactHashCheckTimeMs: 400 }),
    ...(traits.cramped && { scrubIntervalMs: 500 }),
    ...(traits.sliced && { sliceKeysMax: 1 }),
    ...(traits.reclaims && { quotaBackendBytes: 400_000 }),
    memory: {
      ...memory,
      shares: traits.cramped ? { ...shares, valueCache: 1024, writeBuffer: 2048 } : shares,
    },
    // The services use `maxRequestBytes` only as the size of a RangeStream's chunks.
    services: { maxRequestBytes: 200, watchProgressNotifyIntervalMs: 2000 },
    replication: replicationOf(traits, random),
    snapshots: snapshotsOf(traits, random),
  };
}

/** The `--snapshot-count` of a tiny log. */
export const SNAPSHOT_ENTRIES = 8;

function snapshotsOf({ log, cramped, sendsOlderEntries }: Traits, random: SeededRandom) {
  if (log === 'default') return OPTIONS_DEFAULT.snapshots;
  const windows = {
    tiny: [SNAPSHOT_ENTRIES, random.pick([1, 2, 100])],
    short: [5 + random.below(60), 1 + random.below(15)],
    kept: [50 + random.below(40), 20 + random.below(20)],
  } as const;
  const [snapshotCount, snapshotCatchupEntries] = windows[log === 'purged' ? 'kept' : log];
  // Segments are tiny here. A real member's five hold millions of entries.
  const maxWals = log === 'kept' ? 0 : 2;
  const logBytesMax = cramped ? 2048 : 1 << 24;
  return {
    snapshotCount,
    snapshotCatchupEntries,
    sendsOlderEntries,
    logBytesMax,
    maxWals,
    maxSnapshots: 2,
  };
}

function replicationOf({ replication }: Traits, random: SeededRandom): ReplicationBounds {
  if (replication === 'default') return {};
  if (replication === 'small appends') return { appendBytesMax: 100, inflightMessagesMax: 2 };
  return {
    appendBytesMax: 1 + random.below(500),
    inflightMessagesMax: 1 + random.below(8),
    readyBytesMax: 1 + random.below(1000),
    aheadBytesMax: 1 + random.below(5000),
  };
}
