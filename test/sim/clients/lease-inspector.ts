/** Lists the keys of other clients' leases. */
import { latin1 } from '../../../src/base/bytes.ts';
import { LeaseTimeToLiveRequest, LeaseTimeToLiveResponse } from '../../../src/pb/index.ts';
import type { KeyListing } from '../check/lease-keys.ts';
import type { SimCluster } from '../cluster/sim-cluster.ts';
import { type ClientPorts, SimClient } from './sim-client.ts';

export class LeaseInspector extends SimClient {
  readonly listings: KeyListing[] = [];
  readonly #cluster: SimCluster;

  constructor(cluster: SimCluster, ports: ClientPorts) {
    super({ thinkMs: 400, timeoutMs: 2000 }, ports);
    this.#cluster = cluster;
  }

  protected act(): void {
    const { state, random } = this.ports;
    if (state.leases.length === 0) this.next();
    else void this.#listKeys(random.pick(state.leases)).then(() => this.next());
  }

  /** The response is not linearizable and names no revision for its keys, so the members bound it. */
  async #listKeys(lease: bigint): Promise<void> {
    const { inUse, monitor } = this.#cluster;
    const from = Math.min(...inUse.map(({ member }) => member?.store.currentRevision ?? 1));
    const request = LeaseTimeToLiveRequest.encode({ ID: lease, keys: true });
    const response = await this.invoke('/etcdserverpb.Lease/LeaseTimeToLive', request);
    if (response === undefined) return;
    const { grantedTTL, keys } = LeaseTimeToLiveResponse.decode(response);
    // The write of the next revision may be suspended.
    const to = (monitor.revisions.at(-1)?.revision ?? 1) + 1;
    if (grantedTTL > 0)
      this.listings.push({ lease, keys: keys.map((key) => latin1(key)), from, to });
  }
}
