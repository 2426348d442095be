/**
 * Bootstraps a cluster through a registry: the member registers under the discovery token and waits
 * until the cluster size is reached. Members that register later are rejected.
 */

import type { Logger } from '../../base/ports/logger.ts';
import { retry } from '../../base/retry.ts';
import type { Registration } from '../../member/first-start/initial-plan.ts';
import { DiscoveryError } from './errors.ts';
import type { Registrations, Registry } from './registry.ts';

export interface JoinPorts {
  readonly logger: Logger;
  readonly pause: (ms: number) => Promise<void>;
}

/** The backoff after n consecutive failures is 2^n seconds, capped at 256 s. */
const DOUBLINGS_MAX = 8;

/**
 * Registers `own`, waits without a timeout for all other members, and resolves to each member's
 * `name=URL` list. Rejects with DiscoveryError.
 */
export async function joinRegistry(
  registry: Registry,
  own: Registration,
  ports: JoinPorts,
): Promise<readonly string[]> {
  const poll = async (): Promise<Slots> => checkNotFull(own, await readSlots(registry));
  await withRetries('cluster status check', poll, ports);
  await withRetries('register member itself', () => registry.register(own), ports);
  return waitForPeers(registry, poll, ports);
}

/** Like {@link joinRegistry}, but without registering. */
export function readRegistry(registry: Registry, ports: JoinPorts): Promise<readonly string[]> {
  return waitForPeers(registry, () => readSlots(registry), ports);
}

async function waitForPeers(
  registry: Registry,
  poll: () => Promise<Slots>,
  ports: JoinPorts,
): Promise<readonly string[]> {
  for (;;) {
    const { size, taken, revision } = await withRetries('cluster status check', poll, ports);
    if (taken.length === size) return taken.map(({ peers }) => peers);
    ports.logger.info('waiting for peers from discovery service', {
      clusterSize: size,
      'found-peers': taken.length,
    });
    await withRetries('wait for peers', () => registry.change(revision), ports);
  }
}

interface Slots {
  readonly size: number;
  /** The first `size` valid registrations, in registration order. */
  readonly taken: readonly Registration[];
  readonly revision: number;
}

async function readSlots(registry: Registry): Promise<Slots> {
  const size = sizeOf(await registry.size());
  const { members, revision }: Registrations = await registry.members();
  return {
    size,
    taken: members.filter(({ peers }) => peers.includes('=')).slice(0, size),
    revision,
  };
}

/** Throws DISCOVERY_FULL if other members have taken all slots. */
function checkNotFull({ id }: Registration, slots: Slots): Slots {
  const { size, taken } = slots;
  if (taken.length === size && taken.every((member) => member.id !== id)) {
    throw new DiscoveryError('DISCOVERY_FULL', 'discovery: cluster is full');
  }
  return slots;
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
function withRetries<T>(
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
