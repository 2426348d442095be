/** The faults of a redirection run, and what each leaves a client able to expect. */
import type { SimCluster } from '../cluster/sim-cluster.ts';
import type { SimMachine } from '../cluster/sim-machine.ts';
import type { CutKind } from '../network/sim-network.ts';

export interface Fault {
  /**
   * - `disk`: no call may fail.
   * - `link`: only the writes that enter the dead link first may fail.
   * - `no better`: calls may fail, and no running member may redirect.
   * - `no quorum`: calls may fail, and must not be retried without bound.
   */
  readonly kind: 'disk' | 'link' | 'no better' | 'no quorum';
  /** Injects the fault, and returns the function that ends it. */
  inject(on: Setting): () => void;
}

export interface Setting {
  readonly cluster: SimCluster;
  readonly leader: SimMachine;
  /** The leader or a follower. */
  readonly sick: SimMachine;
  readonly cutKind: CutKind;
}

type Link = readonly [from: SimMachine, to: SimMachine];

function cut(links: (on: Setting) => readonly Link[], kind: Fault['kind'] = 'link'): Fault {
  const inject = (on: Setting): (() => void) => {
    const { network } = on.cluster;
    for (const [from, to] of links(on)) network.cut(from.host, to.host, on.cutKind);
    return () => links(on).forEach(([from, to]) => network.heal(from.host, to.host));
  };
  return { kind, inject };
}

function each(
  kind: Fault['kind'],
  set: (machine: SimMachine, isOn: boolean) => void,
  whom = ({ sick }: Setting) => [sick],
): Fault {
  const inject = (on: Setting): (() => void) => {
    for (const machine of whom(on)) set(machine, true);
    return () => whom(on).forEach((machine) => set(machine, false));
  };
  return { kind, inject };
}

const peersOf = ({ cluster, sick }: Setting) => cluster.machines.filter((other) => other !== sick);
const outgoing = (on: Setting) => peersOf(on).map((peer): Link => [on.sick, peer]);
const incoming = (on: Setting) => peersOf(on).map((peer): Link => [peer, on.sick]);
const all = ({ cluster }: Setting) => cluster.machines;

function slow({ process }: SimMachine, isOn: boolean): void {
  process.setSyncLatency(isOn ? 400 : 1, isOn ? 450 : 5);
}

function hang(machine: SimMachine, isOn: boolean): void {
  machine.hangDisk(isOn);
  machine.hangBackend(isOn);
}

export const FAULTS: Readonly<Record<string, Fault>> = {
  'cut from all peers': cut((on) => [...outgoing(on), ...incoming(on)]),
  'cut from the leader': cut(({ cluster, leader, sick }) => {
    const follower =
      sick === leader ? (cluster.machines.find((other) => other !== leader) as SimMachine) : sick;
    return [
      [leader, follower],
      [follower, leader],
    ];
  }),
  'cannot send': cut(outgoing),
  'cannot receive': cut(incoming),
  'hung disk': each('disk', hang),
  'hung backend': each('disk', (machine, isOn) => machine.hangBackend(isOn)),
  'slow disk': each('disk', slow),
  'all disks slow': each('no better', slow, all),
  'all disks hung': each('no better', hang, all),
  'all backends hung': each('no better', (machine, isOn) => machine.hangBackend(isOn), all),
  'paused leader': each(
    'no better',
    ({ host }, isOn) => (isOn ? host.time.pause() : host.time.resume()),
    ({ leader }) => [leader],
  ),
  'all links cut': cut(
    ({ cluster: { machines } }) =>
      machines.flatMap((from) =>
        machines.filter((to) => to !== from).map((to): Link => [from, to]),
      ),
    'no quorum',
  ),
};
