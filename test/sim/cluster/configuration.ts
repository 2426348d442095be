/** The mechanisms that a seed turns on, each independently of the others. */
import type { SelfHealingConfig } from '../../../src/server/config/self-healing-config.ts';
import type { SeededRandom } from '../seeded-random.ts';

export function drawMechanisms(random: SeededRandom) {
  return {
    threads: random.pick([0, 0, 0, 0, 1, 3]),
    legacyPermille: random.chance(250) ? 400 : 0,
    priorities: random.chance(300) ? random.shuffle([-1, 0, 1, 2, 2, 3]) : undefined,
    /** One way, between any two members. */
    distanceMs: random.pick([0, 0, 0, 0, 5, 30]),
  };
}

export function drawFeatureGates(random: SeededRandom) {
  return {
    fastLeaderConfirmation: random.chance(850),
    fastLeaseKeepAlive: random.chance(850),
    redirectClients: random.chance(850),
  };
}

export function drawSelfHealing(random: SeededRandom, repairs: boolean): SelfHealingConfig {
  return {
    autoReclaimRetentionMs: undefined,
    autoPromoteLearners: random.chance(250),
    autoRejoin: repairs,
    autoJoinUrls: [],
    absentMemberTimeMs: random.chance(250) ? 2000 : 0,
    autoRepairIntervalMs: repairs ? 4000 : 0,
    slowDiskThresholdMs: random.chance(300) ? 20 : 0,
  };
}
