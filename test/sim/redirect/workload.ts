/** The clients of a redirection run, and the record of what they saw. */
import { latin1 } from '../../../src/base/bytes.ts';
import { utf8Bytes } from '../../../src/base/utf8.ts';
import { PutRequest, RangeRequest } from '../../../src/pb/index.ts';
import type { SimCluster } from '../cluster/sim-cluster.ts';
import type { Host } from '../network/sim-network.ts';
import type { Run } from '../run/run.ts';
import { GoClient, type GoOutcome, keyValueOf } from './go-client.ts';

export const CALL_TIMEOUT_MS = 5000;
export const LEASE_TTL_S = 5;

export interface SeenCall {
  /** The key of a put, which no other call writes; undefined for a get. */
  readonly key: string | undefined;
  readonly sentMs: number;
  endMs?: number;
  outcome?: GoOutcome;
}

export interface SeenEvent {
  readonly key: string;
  readonly revision: number;
  readonly version: number;
  readonly atMs: number;
}

export class Workload {
  /** Of the client with all endpoints. */
  readonly calls: SeenCall[] = [];
  /** For each watch, its events in the order of their arrival. */
  readonly watches: SeenEvent[][] = [];
  /** Lost leases and cancelled watches. */
  readonly losses: string[] = [];
  readonly clients: GoClient[] = [];
  readonly #cluster: SimCluster;
  readonly #run: Run;

  constructor(run: Run) {
    this.#run = run;
    this.#cluster = run.cluster;
  }

  connect(endpoints: readonly Host[], first = 0): GoClient {
    const { network, host } = this.#run.clientPorts();
    this.#run.guests.push(host);
    const client = new GoClient(network, host, endpoints, first);
    this.clients.push(client);
    return client;
  }

  watch(client: GoClient, revision: number): void {
    const events: SeenEvent[] = [];
    this.watches.push(events);
    client.watch(revision, (response) => {
      if (response.canceled) this.losses.push('a watch was cancelled');
      for (const bytes of response.events) {
        const { key, modRevision, version } = keyValueOf(bytes);
        events.push({
          key: latin1(key),
          revision: modRevision,
          version,
          atMs: this.#cluster.time.nowMs,
        });
      }
    });
  }

  keepAlive(client: GoClient, lease: bigint): void {
    client.keepAlive(lease, (ttlS) => {
      if (ttlS === 0) this.losses.push(`lease ${lease} has expired`);
    });
  }

  send(client: GoClient, kind: 'put' | 'get', timeoutMs = CALL_TIMEOUT_MS): SeenCall {
    const { time } = this.#cluster;
    const key = kind === 'put' ? `_go/${this.#cluster.steps}/${client.host.name}` : undefined;
    const seen: SeenCall = { key, sentMs: time.nowMs };
    const request =
      key === undefined
        ? {
            path: '/etcdserverpb.KV/Range',
            bytes: RangeRequest.encode(RangeRequest.create({ key: utf8Bytes('k0') })),
          }
        : {
            path: '/etcdserverpb.KV/Put',
            bytes: PutRequest.encode(PutRequest.create({ key: utf8Bytes(key) })),
          };
    client.call({ ...request, timeoutMs, isRead: key === undefined }, (outcome) => {
      Object.assign(seen, { outcome, endMs: time.nowMs });
    });
    return seen;
  }
}
