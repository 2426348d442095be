/** Notes the members that dial a member without data, which shows that a cluster already runs. */
import type { ClusterId } from '../../base/ids.ts';
import type { Clock } from '../../base/ports/clock.ts';
import { runningMsSince } from '../../base/running-time.ts';
import type { Config } from '../config/config.ts';
import { isLoopback } from '../config/member-url.ts';
import { parseClusterId } from './empty-report.ts';

/** etcd redials, and by default a leader sends a heartbeat, several times within this time. */
const LISTEN_MS = 300;
/** Where other machines can be peers: the dial backoff of an etcd-ts member without a leader, too. */
export const NETWORK_LISTEN_MS: number = LISTEN_MS + 1000;
/** Far more than a cluster has members. */
const SENDERS_MAX = 100;

export interface RaftSender {
  /** In hex. */
  readonly id: string;
  readonly cluster: ClusterId | undefined;
  readonly urls: string;
}

export class RaftSenders {
  readonly #clock: Clock;
  readonly #sinceMs: number;
  readonly #listenMs: number;
  readonly #senders = new Map<string, RaftSender>();

  /** Create it when the peer port is served. */
  constructor({ listenPeerUrls, initialAdvertisePeerUrls }: Config, clock: Clock) {
    // A member that has lost its `--initial-*` settings advertises localhost, wherever it listens.
    const isLocal = [...listenPeerUrls, ...initialAdvertisePeerUrls].every(isLoopback);
    this.#listenMs = isLocal ? LISTEN_MS : NETWORK_LISTEN_MS;
    this.#clock = clock;
    this.#sinceMs = clock.monotonicMs();
  }

  /** Until the absence of a sender means that no cluster expects this member. */
  get remainingMs(): number {
    return Math.max(0, this.#listenMs - runningMsSince(this.#clock, this.#sinceMs));
  }

  get all(): readonly RaftSender[] {
    return [...this.#senders.values()];
  }

  /** Takes the headers of a request to the peer port. */
  note(header: (name: string) => string | undefined): void {
    const id = header('x-server-from');
    if (id === undefined || this.#senders.size >= SENDERS_MAX) return;
    const cluster = parseClusterId(header('x-etcd-cluster-id') ?? '');
    this.#senders.set(id, { id, cluster, urls: header('x-peerurls') ?? '' });
  }
}
