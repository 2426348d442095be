/** What a seed draws before it starts, each independently. A choice that is repeated is more likely. */
import { MEMORY_PLAN_DEFAULT } from '../../../src/member/config/memory-plan.ts';
import type { SeededRandom } from '../seeded-random.ts';

const percent = (share: number): boolean[] => Array.from({ length: 20 }, (_, at) => 5 * at < share);

const CHOICES = {
  founders: [1, 2, 3, 3, 3, 3, 3, 3, 4, 5, 5, 5],
  threads: [0, 0, 0, 0, 1, 3],
  /** Each start of a member may lack the features that members announce to each other. */
  legacy: percent(25),
  priorities: percent(30),
  /** One way, between any two members. */
  distanceMs: [0, 0, 0, 0, 5, 30],
  electionTicks: [3, 4, 5, 6, 7, 8, 9, 10],
  preVote: percent(60),
  strictReconfigCheck: percent(50),
  fastLeaderConfirmation: percent(85),
  fastLeaseKeepAlive: percent(85),
  redirectClients: percent(85),
  /** Leaders run etcd's corruption checks often. */
  compares: percent(10),
  /** The real backend, on a disk with this much space; otherwise a model in memory. */
  rowFiles: ['none', 'none', 'none', 'none', 'none', 'none', 'ample', 'little'] as const,
  log: ['short'] as ('tiny' | 'short' | 'kept' | 'purged' | 'default')[],
  sendsOlderEntries: percent(35),
  replication: ['default', 'tight'] as ('default' | 'tight' | 'small appends')[],
  /** Values and recent history are read from the disk, the raft log is trimmed, and a scrub runs. */
  cramped: percent(35),
  /** Deletes, txns, ranges and compactions yield after each key. */
  sliced: percent(20),
  backlogBytes: [0, 0, 1 << 20, 2048],
  backendBatchLimit: [10_000],
  requestQueueBytes: [MEMORY_PLAN_DEFAULT.shares.requestQueue],
  healing: ['none', 'none', 'none', 'none', 'none', 'none', 'rejoin', 'repair'] as const,
  promotes: percent(25),
  absentMemberTimeMs: [0, 0, 0, 2000],
  slowDiskThresholdMs: [0, 0, 20],
  /** A small quota, and `--auto-reclaim-retention`. */
  reclaims: percent(10),
  backup: percent(15),
  auth: percent(20),
  v2: percent(25),
  /** Clients of all kinds work during the episodes that have none of their own. */
  clients: [true],
  invariantsMs: [100],
};

export type Traits = { readonly [K in keyof typeof CHOICES]: (typeof CHOICES)[K][number] };
/** Replaces the choices of some traits. */
export type Choices = { readonly [K in keyof Traits]?: readonly Traits[K][] };

export const USUAL_LIMITS: Choices = {
  backendBatchLimit: CHOICES.backendBatchLimit,
  requestQueueBytes: CHOICES.requestQueueBytes,
};

/** The choices that both allow; undefined if that leaves a trait without any. */
export function intersect(first: Choices, second: Choices = {}): Choices | undefined {
  const both: Record<string, readonly unknown[]> = { ...first };
  for (const [name, allowed] of Object.entries<readonly unknown[]>(second))
    both[name] = both[name]?.filter((choice) => allowed.includes(choice)) ?? allowed;
  return Object.values(both).every(({ length }) => length > 0) ? both : undefined;
}

export function drawTraits(random: SeededRandom, choices: Choices): Traits {
  const all = Object.entries<readonly unknown[]>({ ...CHOICES, ...choices });
  return Object.fromEntries(all.map(([name, list]) => [name, random.pick(list)])) as Traits;
}
