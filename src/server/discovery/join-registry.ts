/**
 * Joins a new cluster through a registry: the member enters itself under the cluster's token and
 * waits until all places are taken. Members that come later are refused.
 */

import type { Logger } from '../../base/ports/logger.ts';
import { retry } from '../../base/retry.ts';
import type { Registration } from '../storage/bootstrap-plan.ts';
import { DiscoveryError } from './errors.ts';
import type { Registrations, Registry } from './registry.ts';

export interface JoinPorts {
  readonly logger: Logger;
  /** Resolves after this time. */
  readonly pause: (ms: number) => Promise<void>;
}

/** After the nth failure in a row the wait is 2^n seconds; n ends here, so 256 s at most. */
const DOUBLINGS_MAX = 8;

/**
 * Resolves to what all members have entered, once all have come, which may take for ever. Rejects
 * with DiscoveryError.
 */
export async function joinRegistry(
  registry: Registry,
  own: Registration,
  ports: JoinPorts,
): Promise<readonly string[]> {
  const look = async (): Promise<Places> => withPlace(own, await placesIn(registry));
  await persistently('cluster status check', look, ports);
  await persistently('register member itself', () => registry.register(own), ports);
  return whenAllHaveCome(registry, look, ports);
}

/** The same for somebody who is no member, and enters nothing. */
export function readRegistry(registry: Registry, ports: JoinPorts): Promise<readonly string[]> {
  return whenAllHaveCome(registry, () => placesIn(registry), ports);
}

async function whenAllHaveCome(
  registry: Registry,
  look: () => Promise<Places>,
  ports: JoinPorts,
): Promise<readonly string[]> {
  for (;;) {
    const { size, taken, revision } = await persistently('cluster status check', look, ports);
    if (taken.length === size) return taken.map(({ peers }) => peers);
    ports.logger.info('waiting for peers from discovery service', {
      clusterSize: size,
      'found-peers': taken.length,
    });
    await persistently('wait for peers', () => registry.change(revision), ports);
  }
}

interface Places {
  readonly size: number;
  /** The members that have a place, in the order in which they came. */
  readonly taken: readonly Registration[];
  readonly revision: number;
}

async function placesIn(registry: Registry): Promise<Places> {
  const size = sizeOf(await registry.size());
  const { members, revision }: Registrations = await registry.members();
  return {
    size,
    taken: members.filter(({ peers }) => peers.includes('=')).slice(0, size),
    revision,
  };
}

/** Throws DISCOVERY_FULL when others have taken all places. */
function withPlace({ id }: Registration, places: Places): Places {
  const { size, taken } = places;
  if (taken.length === size && taken.every((member) => member.id !== id)) {
    throw new DiscoveryError('DISCOVERY_FULL', 'discovery: cluster is full');
  }
  return places;
}

function sizeOf(text: string | undefined): number {
  if (text === undefined) {
    throw new DiscoveryError('DISCOVERY_NO_SIZE', 'discovery: size key not found');
  }
  const size = /^\+?\d+$/.test(text) ? Number(text) : 0;
  if (size > 0 && Number.isSafeInteger(size)) return size;
  throw new DiscoveryError('DISCOVERY_BAD_SIZE', 'discovery: size key is bad');
}

/** Repeats `attempt` until it succeeds, or fails with an error that a retry cannot fix. */
function persistently<T>(
  reason: string,
  attempt: () => Promise<T>,
  { logger, pause }: JoinPorts,
): Promise<T> {
  return retry(attempt, {
    pause,
    delayMs: (error, failures) => {
      if (isFinal(error)) return undefined;
      const seconds = 2 ** Math.min(failures, DOUBLINGS_MAX);
      const fields = { reason, backoff: `${seconds}s`, error };
      logger.warn('retry connecting to discovery service', fields);
      return seconds * 1000;
    },
  });
}

function isFinal(error: unknown): boolean {
  return error instanceof DiscoveryError && error.code !== 'DISCOVERY_UNAVAILABLE';
}
