/** The ways in which one member becomes sick for good. Its clients can still reach its machine. */
import type { SimCluster } from '../cluster/sim-cluster.ts';
import type { SimMachine } from '../cluster/sim-machine.ts';
import type { CutKind } from '../network/sim-network.ts';
import type { SeededRandom } from '../seeded-random.ts';

const SLOW_SYNC_MS_MIN = 30;
const SLOW_SYNC_MS_MAX = 5000;

/** Those whose effects depend most on timing are listed more than once. */
export const SICKNESSES = [
  'hung WAL',
  'hung backend',
  'hung disk',
  'slow disk',
  'slow disk',
  'slow disk',
  'pause',
  'crash',
  'kill',
  'firewall',
  'cannot send',
  'cannot receive',
  'cannot receive',
  'cut off',
] as const;

export type Sickness = (typeof SICKNESSES)[number];

/** All peers report the running member as gone. */
export function raiseFirewalls(
  { host }: SimMachine,
  { hosts, network }: SimCluster,
  isCut: boolean,
): void {
  for (const peer of hosts.filter((other) => other !== host)) {
    network.raiseFirewall(peer, host);
    network.raiseFirewall(host, peer);
    if (!isCut) continue;
    network.cut(peer, host, 'refused');
    network.cut(host, peer, 'silent');
  }
}

export function sicken(
  machine: SimMachine,
  sickness: Sickness,
  { cluster, random }: { readonly cluster: SimCluster; readonly random: SeededRandom },
): void {
  const { host } = machine;
  cluster.trace.note(`fault: ${machine.name}: ${sickness}`);
  switch (sickness) {
    case 'hung WAL':
    case 'hung backend':
    case 'hung disk':
      machine.hangDisk(sickness !== 'hung backend');
      return machine.hangBackend(sickness !== 'hung WAL');
    case 'slow disk': {
      // Log-uniform: each order of magnitude is equally likely.
      const ms = SLOW_SYNC_MS_MIN * (SLOW_SYNC_MS_MAX / SLOW_SYNC_MS_MIN) ** random.upTo(1);
      cluster.trace.note(`fault: syncs take at least ${Math.round(ms)} ms`);
      return machine.process.setSyncLatency(ms, 1.3 * ms);
    }
    case 'pause':
      return host.time.pause();
    case 'kill':
    case 'crash':
      cluster.monitor.ended(machine);
      return machine.crash(sickness === 'kill' ? 'kill' : 'power');
    case 'firewall':
      return raiseFirewalls(machine, cluster, random.chance(750));
    case 'cannot send':
    case 'cannot receive':
    case 'cut off':
      return cutLinks(machine, sickness, cluster, random.pick(['silent', 'refused'] as const));
  }
}

function cutLinks(
  { host }: SimMachine,
  sickness: Sickness,
  cluster: SimCluster,
  kind: CutKind,
): void {
  for (const peer of cluster.hosts.filter((other) => other !== host)) {
    if (sickness !== 'cannot receive') cluster.network.cut(host, peer, kind);
    if (sickness !== 'cannot send') cluster.network.cut(peer, host, kind);
  }
}
