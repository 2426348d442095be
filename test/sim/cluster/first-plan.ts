/** How a simulated machine without data finds its cluster, as `daemon/start/plan.ts` does. */
import { defined } from '../../../src/base/assert.ts';
import type { Logger } from '../../../src/base/ports/logger.ts';
import { type Config, requestTimeoutMs } from '../../../src/member/config/config.ts';
import type { BootstrapPlan } from '../../../src/member/data-dir/bootstrap.ts';
import type { RemoteCluster } from '../../../src/member/data-dir/remote-cluster.ts';
import type { Situation } from '../../../src/member/first-start/evidence.ts';
import {
  FirstStart,
  type LocalDisks,
  peerTimeoutMs,
} from '../../../src/member/first-start/first-start.ts';
import { PeerRpc } from '../network/peer-rpc.ts';
import type { Host, SimNetwork } from '../network/sim-network.ts';
import type { SeededRandom } from '../seeded-random.ts';

/** The names in a simulation are addresses. */
const NO_NAMES = {
  address: (host: string) => Promise.resolve(host),
  services: () => Promise.resolve([]),
  pause: () => Promise.resolve(),
};

interface Machine {
  readonly network: SimNetwork;
  readonly host: Host;
  readonly random: SeededRandom;
  readonly logger: Logger;
  readonly disks: Pick<LocalDisks, 'hasWal' | 'unmounted'>;
  /** The member starts whether or not it has run before, as etcd does. */
  readonly reusesLostId: boolean;
}

export async function planFirstStart(
  config: Config,
  data: Situation['data'],
  machine: Machine,
): Promise<BootstrapPlan> {
  const { network, host, reusesLostId } = machine;
  const remote = new PeerRpc(network, host, requestTimeoutMs(config));
  const firstStart = await FirstStart.open(config, data, {
    names: NO_NAMES,
    discover: () => Promise.reject(new TypeError('nobody asks for it')),
    remote: reusesLostId ? withoutClientUrls(remote) : remote,
    peerCallerFor: (cluster) => remote.peerCallerFor(cluster, peerTimeoutMs(config)),
    disks: {
      ...machine.disks,
      rehearse: () => undefined,
      findMisplaced: () => undefined,
      confirmations: { has: () => reusesLostId, remove: () => undefined, command: () => '' },
    },
    senders: undefined,
    onBootstrapNeeded: () => undefined,
    scheduler: host.time,
    clock: host.time,
    random: machine.random.fork(),
    logger: machine.logger,
  });
  host.starting = firstStart;
  return defined(await firstStart.plan(), 'there is no WAL');
}

function withoutClientUrls(remote: RemoteCluster): RemoteCluster {
  return {
    versions: (...request) => remote.versions(...request),
    async cluster(...request) {
      const { id, members } = await remote.cluster(...request);
      return { id, members: members.map((member) => ({ ...member, clientURLs: [] })) };
    },
  };
}
