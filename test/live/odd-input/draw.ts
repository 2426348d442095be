/** What the generators know, and how many mistakes they make. */
import type { SeededRandom } from '../../sim/seeded-random.ts';
import type { OddUrls } from './odd-urls.ts';

/** The facts that a call needs in order to succeed. `Operator` keeps them up to date. */
export interface Scene {
  readonly urls: OddUrls;
  clusterId: bigint;
  /** The IDs of the real members, in the order of their processes. */
  voters: readonly bigint[];
  /** The leader's position in `voters`. */
  leaderAt: number;
  term: number;
  revision: number;
  /** The learner that `MockPeer` plays. */
  mockId: bigint;
  /** The members that calls have added. No process runs for them. */
  spares: readonly bigint[];
  /** The creation revision of the key that leads the election. */
  electionRevision: number;
  /** The tokens of root and of an ordinary user; undefined without auth. */
  tokens: { readonly root: string; readonly user: string } | undefined;
}

export interface Draw {
  readonly random: SeededRandom;
  readonly scene: Scene;
  /** In how many of 1,000 cases a part of the call is odd. With 0, the call is plausible. */
  readonly oddness: number;
  /** Increases with each round, for the generators that go through all kinds of values. */
  readonly turn: number;
}

export function isOdd({ random, oddness }: Draw): boolean {
  return random.chance(oddness);
}

/** For a mistake that would keep most others from being reached, such as one in the syntax. */
export function rarely(draw: Draw): Draw {
  return { ...draw, oddness: draw.oddness / 4 };
}

/** A member that may be removed or updated without harm. */
export function spareId({ random, scene }: Draw): bigint {
  return random.pick(scene.spares.length === 0 ? [0xabcn] : scene.spares);
}

/** What `Operator` creates before each round, and calls refer to. */
export const FIXTURES = {
  password: 'secret',
  user: 'user',
  role: 'role',
  /** A user and a role that are there to be deleted. */
  spare: 'spare',
  leases: [1n, 2n, 3n],
  keys: ['/a', '/a/b', '/a/c', '/registry/pods/p'],
  election: { name: '/election', key: '/election/1', lease: 1n },
} as const;
