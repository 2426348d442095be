/**
 * Asks the other members for etcd's `/members` and for their `report`, and keeps the latest response of
 * each. They are those of `--initial-cluster`, and those that a running peer lists beside this member.
 */
import { messageOf } from '../../base/error-text.ts';
import type { ClusterId, MemberId } from '../../base/ids.ts';
import { parseLike } from '../../base/parse-like.ts';
import type { Scheduler } from '../../base/ports/scheduler.ts';
import { RpcError } from '../../grpc/index.ts';
import { type ClusterMember, hexId } from '../cluster/member.ts';
import {
  type FoundCluster,
  PeerReplayingError,
  type RemoteCluster,
} from '../data-dir/remote-cluster.ts';
import type { CallPeer } from '../runtime/peers/call-peer.ts';
import { parseEmptyReport } from './empty-report.ts';
import type { EmptyPeer, PeerReport, RunningPeer, SilentPeer, Survey } from './evidence.ts';

export interface SurveyPorts {
  readonly remote: RemoteCluster;
  /** Returns a client for the peer requests of this cluster. */
  readonly peerCallerFor: (cluster: ClusterId) => CallPeer;
  readonly scheduler: Scheduler;
}

export interface SurveyOptions {
  readonly others: readonly ClusterMember[];
  /** Limits each request for `/members`. */
  readonly timeoutMs: number;
  readonly findOwn: (cluster: FoundCluster) => Promise<Pick<RunningPeer, 'own' | 'mismatch'>>;
}

type PeerState = RunningPeer | EmptyPeer | SilentPeer;

const REPORT: PeerReport = { id: '', hasData: false, appliedIndex: 0, mountPoints: {} };

export class PeerSurvey {
  readonly #options: SurveyOptions;
  readonly #ports: SurveyPorts;
  /** By peer URLs, since a replacement has another ID. */
  readonly #states = new Map<string, PeerState>();
  readonly #inFlight = new Map<string, Promise<void>>();

  constructor(options: SurveyOptions, ports: SurveyPorts) {
    this.#options = options;
    this.#ports = ports;
  }

  /** Waits at most `roundMs` for the slowest peer. A later response counts in the next round. */
  async round(roundMs: number): Promise<Survey> {
    const { promise: isOver, resolve } = Promise.withResolvers<void>();
    const timer = this.#ports.scheduler.after(roundMs, resolve);
    const asked = this.#peers();
    const askAll = async (): Promise<void> => {
      await Promise.all(asked.map((peer) => this.#update(peer)));
      const learned = this.#peers().filter((peer) => !this.#states.has(keyOf(peer)));
      await Promise.all(learned.map((peer) => this.#update(peer)));
    };
    await Promise.race([isOver, askAll().finally(() => timer.cancel())]);
    const states = this.#peers().map((peer) => this.#stateOf(peer));
    return {
      running: states.filter((state) => state.kind === 'running'),
      empty: states.filter((state) => state.kind === 'empty'),
      silent: states.filter((state) => state.kind === 'silent'),
    };
  }

  #stateOf(peer: ClusterMember): PeerState {
    return this.#states.get(keyOf(peer)) ?? { kind: 'silent', peer, errors: [], isPending: true };
  }

  #peers(): ClusterMember[] {
    const peers = [...this.#options.others];
    for (const state of this.#options.others.map((peer) => this.#stateOf(peer))) {
      if (state.kind !== 'running' || state.own === undefined) continue;
      for (const member of state.cluster.members) {
        const isKnown = memberAt(member.peerURLs, { members: peers }) !== undefined;
        if (member !== state.own && !member.isLearner && !isKnown) peers.push(member);
      }
    }
    return peers;
  }

  #update(peer: ClusterMember): Promise<void> {
    const key = keyOf(peer);
    return this.#inFlight.getOrInsertComputed(key, async () => {
      this.#states.set(key, await this.#ask(peer));
      this.#inFlight.delete(key);
    });
  }

  async #ask(peer: ClusterMember): Promise<PeerState> {
    const { remote, peerCallerFor } = this.#ports;
    const { timeoutMs, findOwn } = this.#options;
    // A member that waits as this one does serves only `report`, and ignores the cluster ID.
    const emptyReport = peerCallerFor(0n)(peer, 'report', '').catch(() => '');
    const lists = peer.peerURLs.map((url) => remote.cluster(url, timeoutMs));
    const cluster = await Promise.any(lists).catch(
      ({ errors }: AggregateError) => errors as unknown[],
    );
    if (Array.isArray(cluster)) {
      const empty = parseEmptyReport(await emptyReport, peer.id);
      if (empty !== undefined) return { kind: 'empty', peer, ...empty };
      const errors = cluster.map((error, at) => `${peer.peerURLs[at]}: ${messageOf(error)}`);
      const isPending = cluster.some((error) => error instanceof PeerReplayingError);
      return { kind: 'silent', peer, errors, isPending };
    }
    const report = await this.#reportOf(peer, cluster);
    if (typeof report === 'string')
      return { kind: 'silent', peer, errors: [report], isPending: true };
    return { kind: 'running', peer, cluster, report, ...(await findOwn(cluster)) };
  }

  /** Undefined if the peer has no auto-rejoin. A text says why nothing may be concluded. */
  async #reportOf(
    peer: ClusterMember,
    cluster: FoundCluster,
  ): Promise<PeerReport | string | undefined> {
    const id: MemberId | undefined = memberAt(peer.peerURLs, cluster)?.id;
    try {
      const report = parseLike(
        REPORT,
        await this.#ports.peerCallerFor(cluster.id)(peer, 'report', ''),
      );
      if (report !== undefined && (id === undefined || report.id === hexId(id))) return report;
      // As when an address is reused.
      return `${keyOf(peer)}: another member responds there`;
    } catch (error) {
      return error instanceof RpcError && error.code === 'Unimplemented'
        ? undefined
        : messageOf(error);
    }
  }
}

function keyOf({ peerURLs }: ClusterMember): string {
  return peerURLs.join();
}

/** The member that has any of these peer URLs. URLs are compared as text, without DNS. */
export function memberAt(
  urls: readonly string[],
  { members }: Pick<FoundCluster, 'members'>,
): ClusterMember | undefined {
  return members.find(({ peerURLs }) => peerURLs.some((url) => urls.includes(url)));
}
