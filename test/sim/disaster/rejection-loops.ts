/**
 * A follower that has committed another history rejects each append, and its leader repeats it at
 * once, as in etcd. Losing a few of its messages ends each such loop, which would exhaust a run's steps.
 */
import { type Message, MessageType } from '../../../src/pb/index.ts';
import type { SimCluster } from '../cluster/sim-cluster.ts';
import type { SimMachine } from '../cluster/sim-machine.ts';
import { GOOD_LINK, type LinkQuality } from '../network/sim-network.ts';

const REJECTIONS_MAX = 100;
const LOSSY_LINK: LinkQuality = { ...GOOD_LINK, lossPermille: 150 };

export class RejectionLoops {
  readonly #cluster: SimCluster;
  /** Rejections since the machine's last applied entry. */
  readonly #rejections = new Map<SimMachine, number>();

  constructor(cluster: SimCluster) {
    this.#cluster = cluster;
  }

  sends(machine: SimMachine, messages: readonly Message[]): void {
    for (const { type, reject } of messages) {
      if (type !== MessageType.MsgAppResp || !reject) continue;
      const count = (this.#rejections.get(machine) ?? 0) + 1;
      this.#rejections.set(machine, count);
      if (count === REJECTIONS_MAX) this.#setLinks(machine, LOSSY_LINK);
    }
  }

  /** To be called when the machine has started, or applied an entry. */
  reset(machine: SimMachine): void {
    if ((this.#rejections.get(machine) ?? 0) >= REJECTIONS_MAX) this.#setLinks(machine, GOOD_LINK);
    this.#rejections.delete(machine);
  }

  #setLinks(from: SimMachine, quality: LinkQuality): void {
    const { machines, network } = this.#cluster;
    for (const to of machines) network.setQuality(from.host, to.host, quality);
  }
}
