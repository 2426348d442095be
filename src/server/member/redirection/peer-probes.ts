/**
 * Finds out, during one trouble of this member, whether its clients would be better off elsewhere.
 * Each other voter is asked for its disk waits, then for a linearizable read. etcd serves only the
 * second request, but its rejection of the first shows that it is reachable.
 */
import type { MemberId, Revision } from '../../../base/ids.ts';
import { RpcError } from '../../../grpc/index.ts';
import type { ClusterMember } from '../../cluster/member.ts';
import { electionTimeoutMs } from '../../config/config.ts';
import type { CallPeer } from '../peers/call-peer.ts';
import type { Trouble } from './self-check.ts';

/** Ticks without a response after which a peer is silent. A new TLS connection takes four round trips. */
const SILENT_TICKS = 5;
/** One read may complete just as an election ends, a moment before this member learns of it. */
const READS_MIN = 2;
/** A peer is healthier if this member has waited this many times as long. */
const WAIT_RATIO_MIN = 3;

/**
 * - `confirmed`: a peer serves.
 * - `isolated`: the voters that this member cannot reach are a quorum, and so may be serving.
 */
export type Verdict = 'confirmed' | 'isolated';

export interface PeerProbesPorts {
  readonly callPeer: CallPeer;
  /** Resolves to whether the peer has served a linearizable read. Never rejects. */
  readonly readAtPeer: (peer: ClusterMember) => Promise<boolean>;
}

/** Long enough for an overloaded peer. While the read waits, the peer counts as reachable. */
export function peerReadTimeoutMs(options: Parameters<typeof electionTimeoutMs>[0]): number {
  return 2 * electionTimeoutMs(options);
}

interface Probe {
  awaits: 'nothing' | 'waits' | 'read';
  /** Ticks since the request in flight was sent. */
  ticks: number;
  contact: 'unknown' | 'responds' | 'refused' | 'silent';
  /** Consecutive reads that the peer has served. */
  reads: number;
  /** The longer of its last read and its recent disk waits. */
  delayTicks: number;
  /** Undefined if it lacks the request. */
  compactRevision?: Revision | undefined;
}

export class PeerProbes {
  readonly #heartbeatIntervalMs: number;
  readonly #ports: PeerProbesPorts;
  readonly #probes = new Map<MemberId, Probe>();

  constructor(heartbeatIntervalMs: number, ports: PeerProbesPorts) {
    this.#heartbeatIntervalMs = heartbeatIntervalMs;
    this.#ports = ports;
  }

  /** To be called at each tick of the trouble, with the other voters. */
  tick(trouble: Trouble, voters: readonly ClusterMember[]): Verdict | undefined {
    const probes = voters.map((voter) => this.#advance(voter));
    const serves = ({ reads, ticks, delayTicks }: Probe): boolean => {
      if (reads < READS_MIN || delayTicks === Infinity) return false;
      // Even a peer with a slow disk is better than a member that is cut off.
      const waitTicks = trouble.kind === 'cut-off' ? ticks : Math.max(ticks, delayTicks);
      return WAIT_RATIO_MIN * waitTicks <= trouble.ticks;
    };
    if (probes.some(serves)) return 'confirmed';
    // A partition or a firewall treats all peers alike. A mix of both is rather a paused member
    // beside a stopped one, and a retry could land on the paused one.
    const isQuorum = (contact: Probe['contact']): boolean =>
      2 * probes.filter((probe) => probe.contact === contact).length > voters.length + 1;
    const isIsolated = trouble.kind === 'cut-off' && (isQuorum('silent') || isQuorum('refused'));
    return isIsolated ? 'isolated' : undefined;
  }

  /** The cluster's compact revision, if a peer that serves has just reported it. */
  get compactRevision(): Revision | undefined {
    const reported = [...this.#probes.values()].flatMap(({ reads, ticks, compactRevision }) =>
      reads > 0 && ticks <= 1 ? (compactRevision ?? []) : [],
    );
    return reported.length === 0 ? undefined : Math.max(...reported);
  }

  /** Discards the reads so far, since they may predate a new leader. */
  forgetReads(): void {
    for (const probe of this.#probes.values()) probe.reads = 0;
  }

  #advance(voter: ClusterMember): Probe {
    const probe = this.#probes.get(voter.id) ?? {
      awaits: 'nothing',
      ticks: 0,
      contact: 'unknown',
      reads: 0,
      delayTicks: 0,
    };
    this.#probes.set(voter.id, probe);
    if (probe.awaits === 'nothing') void this.#ask(voter, probe);
    else if (++probe.ticks >= SILENT_TICKS && probe.awaits === 'waits') probe.contact = 'silent';
    return probe;
  }

  async #ask(voter: ClusterMember, probe: Probe): Promise<void> {
    const { callPeer, readAtPeer } = this.#ports;
    probe.awaits = 'waits';
    probe.ticks = 0;
    const waitMs = await callPeer(voter, 'wait-ms', '').then(Number, (error: unknown) =>
      error instanceof RpcError && error.code === 'Unimplemented' ? 0 : undefined,
    );
    if (waitMs === undefined) {
      // A host that has vanished is silent at first, and is then reported as unreachable.
      if (probe.contact !== 'silent') probe.contact = 'refused';
      probe.reads = 0;
    } else {
      probe.contact = 'responds';
      probe.awaits = 'read';
      probe.ticks = 0;
      probe.reads = (await readAtPeer(voter)) ? probe.reads + 1 : 0;
      probe.delayTicks = Math.max(probe.ticks, waitMs / this.#heartbeatIntervalMs);
      callPeer(voter, 'compact-revision', '').then(
        (text) => (probe.compactRevision = Number(text)),
        () => (probe.compactRevision = undefined),
      );
    }
    probe.awaits = 'nothing';
  }
}
