/** The local member's identity, and the state that the transport's components share. */

import type { BoundedLog } from '../../base/bounded-log.ts';
import type { ClusterId, MemberId } from '../../base/ids.ts';
import type { Clock } from '../../base/ports/clock.ts';
import type { Logger } from '../../base/ports/logger.ts';
import type { SnapshotExchange } from '../../base/ports/peer-transport.ts';
import type { Scheduler } from '../../base/ports/scheduler.ts';
import { hexId } from '../../member/cluster/member.ts';
import { ETCD_VERSION } from '../../member/cluster/release.ts';
import type { Message } from '../../pb/index.ts';
import type { DeferredEvents } from './deferred-events.ts';
import type { PeerClient } from './dial/peer-client.ts';
import type { PeerCounters } from './peer-meters.ts';
import type { PeerStatus } from './peer-status.ts';
import { PEER_CLUSTER_VERSION_MIN } from './versions.ts';

export interface PeerIdentity {
  readonly memberId: MemberId;
  readonly clusterId: ClusterId;
  /** The local member's advertised peer URLs. */
  readonly peerURLs: readonly string[];
}

/** The dependencies that the connections to all peers share. */
export interface PeerContext {
  readonly identity: PeerIdentity;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly logger: Logger;
  readonly client: PeerClient;
  readonly events: DeferredEvents;
  readonly snapshots: SnapshotExchange<Message>;
  /** Serves a request from a stream. Undefined if it must come by HTTP. */
  readonly respond: (rpc: string, text: string) => string | undefined;
  /** Delivers the messages that a peer has sent on a stream. */
  readonly receive: (messages: readonly Message[]) => void;
}

/** The per-peer state that the streams, pipeline, prober and snapshot sender share. */
export interface PeerView {
  readonly id: MemberId;
  readonly status: PeerStatus;
  readonly counters: PeerCounters;
  readonly boundedLog: BoundedLog;
}

/**
 * The headers that identify the local member in raft requests, in Go's canonical capitalization.
 */
export function requestHeaders(identity: PeerIdentity): Record<string, string | number> {
  return {
    'X-Etcd-Cluster-Id': hexId(identity.clusterId),
    'X-Min-Cluster-Version': PEER_CLUSTER_VERSION_MIN,
    'X-Peerurls': identity.peerURLs.join(',').replace(/[^ -~]+/g, percentEncoded),
    'X-Server-From': hexId(identity.memberId),
    'X-Server-Version': ETCD_VERSION,
  };
}

/** As etcd prints a URL. A header cannot hold other characters than Latin-1. */
function percentEncoded(text: string): string {
  return encodeURIComponent(text.toWellFormed());
}
