/**
 * Swarm testing: each seed enables its own subset of the fault kinds, often with extreme parameters.
 * With all kinds at average rates, crashes and cuts destroy the state that a rare bug needs first.
 */
import type { SeededRandom } from '../seeded-random.ts';

export const FAULT_KINDS = [
  'kill',
  'power',
  'power-at-call',
  'disk-error',
  'slow-disk',
  'hanging-disk',
  'hanging-backend',
  'full-quota',
  'stop',
  'pause',
  'pause-all',
  'isolate',
  'split',
  'one-way',
  'bad-links',
  'slow-link',
  'clients-cut',
  'wall-clock',
  'slow-snapshots',
  'power-at-snapshot',
  'unseat',
  'aimed',
  'blackout',
] as const;

export type FaultKind = (typeof FAULT_KINDS)[number];

/**
 * A quarter of the runs have mostly these, at a high rate. They lose no message and no memory, so
 * old messages meet new state.
 */
const DELAYS: readonly FaultKind[] = ['pause', 'slow-link'];

export interface FaultMix {
  readonly kinds: readonly FaultKind[];
  /** The mean time between two faults. */
  readonly everyMs: number;
  /** The longest duration of a temporary fault. */
  readonly lastsMs: number;
  /** How often a fault targets the leader, instead of any member. */
  readonly leaderPermille: number;
  /** The longest delay of a slow link. */
  readonly linkDelayMs: number;
  /** The share of backend reads that are slow, on all members and throughout the faults. */
  readonly slowReadPermille: number;
}

export function drawFaultMix(random: SeededRandom): FaultMix {
  const isDelaying = random.chance(250);
  const kindPermille = isDelaying ? 50 : random.pick([100, 400, 400, 400, 800]);
  return {
    kinds: FAULT_KINDS.filter(
      (kind) => (isDelaying && DELAYS.includes(kind)) || random.chance(kindPermille),
    ),
    everyMs: 150 + random.upTo(isDelaying ? 650 : 2350),
    lastsMs: random.pick(isDelaying ? [500, 3000] : [500, 5000, 5000, 5000, 10_000]),
    leaderPermille: random.pick([300, 500, 900]),
    linkDelayMs: random.pick([200, 2000, 2000, 4000]),
    slowReadPermille: random.pick([0, 100, 300]),
  };
}
