/** What members ask one another besides raft, over the simulated network. */

import type { ClusterId, LeaseId, MemberId } from '../../../src/base/ids.ts';
import { RpcError } from '../../../src/grpc/index.ts';
import type { LeaseInfo } from '../../../src/lease/index.ts';
import type { ClusterMember } from '../../../src/member/cluster/member.ts';
import { ETCD_VERSION } from '../../../src/member/cluster/release.ts';
import { ServerError } from '../../../src/member/cluster/server-error.ts';
import type { MemberVersions } from '../../../src/member/cluster/versions.ts';
import type { FoundCluster, RemoteCluster } from '../../../src/member/data-dir/remote-cluster.ts';
import type {
  HashRequest,
  PeerHash,
  RemoteHashes,
} from '../../../src/member/runtime/corruption/peer-hashes.ts';
import type { CallPeer } from '../../../src/member/runtime/peers/call-peer.ts';
import type { LeaderRequests } from '../../../src/member/runtime/peers/leader-requests.ts';
import type { TermProof } from '../../../src/raft/index.ts';
import type { PeerServices } from '../../../src/server/peer/serve/peer-services.ts';
import type { Fate, Host, SimNetwork } from './sim-network.ts';

type Answer<T> = (services: PeerServices, host: Host) => T | Promise<T>;

export class PeerRpc implements LeaderRequests, RemoteCluster, RemoteHashes {
  readonly #network: SimNetwork;
  readonly #host: Host;
  readonly #timeoutMs: number;
  /** Each rejects a pending lease request. */
  readonly #leaseAborts = new Set<() => void>();

  /** `timeoutMs`: of a question to the leader, and for a hash. */
  constructor(network: SimNetwork, host: Host, timeoutMs: number) {
    this.#network = network;
    this.#host = host;
    this.#timeoutMs = timeoutMs;
  }

  renew(peerURLs: readonly string[], id: LeaseId, proof?: TermProof): Promise<number> {
    return this.#askAboutLease(peerURLs, ({ leases }) => leases.renew(id, proof));
  }

  timeToLive(
    peerURLs: readonly string[],
    id: LeaseId,
    withKeys: boolean,
    proof?: TermProof,
  ): Promise<LeaseInfo | undefined> {
    return this.#askAboutLease(peerURLs, ({ leases }) =>
      leases.timeToLive(id, { withKeys }, proof),
    );
  }

  promote(peerURLs: readonly string[], id: MemberId): Promise<readonly ClusterMember[]> {
    const time = this.#network.hostAt(peerURLs[0] ?? '')?.time;
    const life = time?.life;
    return new Promise((resolve, reject) => {
      // No election aborts a promotion, but the leader's exit closes its connection.
      const poll = this.#host.time.every(50, () => {
        if (time?.life !== life) reject(unusable());
      });
      void this.#askLeader(peerURLs, ({ membership }) => membership.promote(id))
        .then(resolve, reject)
        .then(() => poll.cancel());
    });
  }

  abortLeaseRequests(): void {
    for (const abort of this.#leaseAborts) abort();
    this.#leaseAborts.clear();
  }

  cluster(peerURL: string, timeoutMs: number): Promise<FoundCluster> {
    return this.#ask([peerURL], timeoutMs, ({ membership }, { transport }) => {
      const members = membership.members();
      if (members.length === 0 || transport === undefined) throw unusable();
      return { id: transport.clusterId, members };
    });
  }

  versions(peerURL: string, timeoutMs: number): Promise<MemberVersions> {
    return this.#ask([peerURL], timeoutMs, ({ version }) => ({
      server: ETCD_VERSION,
      cluster: version.clusterVersion ?? 'not_decided',
    }));
  }

  servesRead(peerURLs: readonly string[], timeoutMs: number): Promise<boolean> {
    return this.#ask(peerURLs, timeoutMs, ({ downgradeEnabled }) => downgradeEnabled()).then(
      () => true,
      () => false,
    );
  }

  hashAt(peerURL: string, asked: HashRequest): Promise<PeerHash> {
    return this.#ask([peerURL], this.#timeoutMs, ({ hashes }, { transport }) => {
      if (transport?.clusterId !== asked.cluster) throw unusable();
      return hashes.hashAt(asked.revision);
    });
  }

  /** Sends the requests that only etcd-ts serves. A running member checks their cluster ID. */
  peerCallerFor(cluster: ClusterId, networkMs = 1000): CallPeer {
    return ({ peerURLs }, question, text) =>
      this.#askHost(peerURLs, 2000 + networkMs, async (host) => {
        const { services, selfHealing, backups, starting, transport } = host;
        if (services === undefined)
          return (
            (question === 'report' ? starting?.report() : undefined) ?? Promise.reject(unusable())
          );
        if (transport?.clusterId !== cluster) throw unusable();
        const response =
          services.respond(question, text) ??
          (await { ...backups?.peerRequests, ...selfHealing?.peerRequests }[question]?.(text));
        return response ?? Promise.reject(new RpcError('Unimplemented', 'it does not offer this'));
      });
  }

  #askAboutLease<T>(peerURLs: readonly string[], answer: Answer<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const abort = (): void => reject(unusable());
      this.#leaseAborts.add(abort);
      void this.#askLeader(peerURLs, answer)
        .then(resolve, reject)
        .then(() => this.#leaseAborts.delete(abort));
    });
  }

  #askLeader<T>(peerURLs: readonly string[], answer: Answer<T>): Promise<T> {
    return this.#ask(peerURLs, this.#timeoutMs, answer);
  }

  /**
   * Runs `answer` on the member at the first URL. Rejects with the error that `answer` throws, or
   * with `unusable()` if no response arrives.
   */
  #ask<T>(peerURLs: readonly string[], timeoutMs: number, answer: Answer<T>): Promise<T> {
    return this.#askHost(peerURLs, timeoutMs, (to) => {
      if (to.services === undefined) throw unusable();
      return answer(to.services, to);
    });
  }

  #askHost<T>(
    peerURLs: readonly string[],
    timeoutMs: number,
    answer: (host: Host) => T | Promise<T>,
  ): Promise<T> {
    const network = this.#network;
    const from = this.#host;
    return new Promise((resolve, reject) => {
      const refuse = (): void => reject(unusable());
      const timer = from.time.after(timeoutMs, refuse);
      const to = network.hostAt(peerURLs[0] ?? '');
      if (to === undefined) return refuse();
      const { life } = from.time;
      const back = (act: () => void): void => {
        const heard = (): void => {
          timer.cancel();
          act();
        };
        // A firewall's rejection does not end an established connection.
        const post = (): Fate =>
          network.post(to, from, heard, { once: true, life }) === 'sent' ? 'sent' : 'lost';
        transmit(to, post, timeoutMs);
      };
      const asked = (): void => {
        if ((to.services ?? to.starting) === undefined) return back(refuse);
        new Promise<T>((given) => given(answer(to))).then(
          (value) => {
            // As it is now, not as it will be when it arrives.
            const copy = structuredClone(value);
            back(() => resolve(copy));
          },
          (error: Error) => back(() => reject(error)),
        );
      };
      const send = (): void => {
        const post = (): Fate => network.post(from, to, asked, { once: true });
        if (transmit(from, post, timeoutMs) === 'refused') from.time.defer(refuse);
      };
      if (network.connectMs === 0) send();
      else if (network.connectMs < timeoutMs) from.time.after(network.connectMs, send);
    });
  }
}

/** Posts again after a silent loss, for up to `leftMs`, with the timeout and backoff of TCP. */
function transmit(sender: Host, post: () => Fate, leftMs: number, waitMs = 200): Fate {
  const fate = post();
  if (fate === 'lost' && waitMs < leftMs) {
    sender.time.after(waitMs, () => transmit(sender, post, leftMs - waitMs, 2 * waitMs));
  }
  return fate;
}

function unusable(): ServerError {
  return new ServerError('SERVER_NO_LEADER', 'there is no answer');
}
