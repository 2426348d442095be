/**
 * etcd's peer transport, rafthttp: streams, pipeline POSTs and snapshots over HTTP/1.1. The methods
 * that raft and apply call never throw.
 */
import { assert } from '../../base/assert.ts';
import { BoundedLog } from '../../base/bounded-log.ts';
import { guardedScheduler } from '../../base/guarded.ts';
import type { MemberId } from '../../base/ids.ts';
import type { Clock } from '../../base/ports/clock.ts';
import type { Logger } from '../../base/ports/logger.ts';
import type {
  PeerEvents,
  PeerTransport,
  SnapshotExchange,
} from '../../base/ports/peer-transport.ts';
import type { Scheduler } from '../../base/ports/scheduler.ts';
import { hexId } from '../../member/cluster/member.ts';
import type { MemberUrl } from '../../member/config/member-url.ts';
import { type Message, MessageType } from '../../pb/index.ts';
import { DeferredEvents } from './deferred-events.ts';
import { PeerClient, type PeerClientOptions } from './dial/peer-client.ts';
import { parsePeerUrls } from './dial/url-picker.ts';
import { Inbox } from './inbox.ts';
import { messageTypeName, Peer, Remote } from './peer.ts';
import type { PeerContext, PeerIdentity, PeerView } from './peer-context.ts';
import { type PeerCounters, PeerMeters } from './peer-meters.ts';
import { PeerStatus } from './peer-status.ts';
import type { StreamRpc } from './stream-requests.ts';
import type { StreamSink } from './stream-writer.ts';
import type { StreamKind } from './wire/stream-codec.ts';

/**
 * Maximum number of remotes. Others are ignored, since any request to the peer port can add one.
 */
export const REMOTES_MAX = 64;

export interface PeerTransportOptions extends PeerIdentity, PeerClientOptions {}

export interface PeerTransportPorts {
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly logger: Logger;
  readonly events: PeerEvents<Message>;
  readonly snapshots: SnapshotExchange<Message>;
  /** Whether the member with this ID was removed from the cluster. */
  readonly isRemoved: (id: MemberId) => boolean;
}

export class HttpPeerTransport implements PeerTransport<Message> {
  readonly identity: PeerIdentity;
  readonly meters = new PeerMeters();
  readonly inbox: Inbox;
  /** Rate-limits the log lines that unauthenticated requests can trigger. */
  readonly boundedLog: BoundedLog;
  /** Set once the peer port serves. */
  respond: PeerContext['respond'] = () => undefined;
  readonly #ports: PeerTransportPorts;
  readonly #client: PeerClient;
  readonly #events: DeferredEvents;
  readonly #context: PeerContext;
  readonly #peers = new Map<MemberId, Peer>();
  readonly #remotes = new Map<MemberId, Remote>();
  /** One promise for each removed peer that is still stopping. */
  readonly #stopping = new Set<Promise<void>>();
  #isStopped = false;

  constructor(options: PeerTransportOptions, ports: PeerTransportPorts) {
    const { memberId, clusterId, peerURLs, dialTimeoutMs, tls } = options;
    const { clock, logger } = ports;
    const scheduler = guardedScheduler(ports.scheduler, (error) => logger.contained('peer', error));
    this.identity = { memberId, clusterId, peerURLs };
    this.#ports = ports;
    this.#client = new PeerClient({ dialTimeoutMs, tls }, scheduler);
    this.#events = new DeferredEvents(ports.events, scheduler);
    this.boundedLog = new BoundedLog(logger, this.#ports, 1);
    this.inbox = new Inbox(memberId, {
      boundedLog: this.boundedLog,
      isRemoved: ports.isRemoved,
      received: (messages) => {
        for (const { type } of messages) {
          if (type === MessageType.MsgApp) this.meters.appendsReceived++;
        }
        this.#events.received(messages);
      },
    });
    this.#context = {
      identity: this.identity,
      clock,
      scheduler,
      logger,
      client: this.#client,
      events: this.#events,
      snapshots: ports.snapshots,
      respond: (rpc, text) => this.respond(rpc, text),
      receive: (messages) => this.inbox.receive(messages),
    };
  }

  get activePeers(): number {
    let active = 0;
    for (const { status } of this.#peers.values()) if (status.isActive) active++;
    return active;
  }

  activeSince(id: MemberId): number | undefined {
    return this.#peers.get(id)?.status.activeSinceMs;
  }

  lastError(id: MemberId): string | undefined {
    return this.#peers.get(id)?.status.lastError;
  }

  get isFullyStreamed(): boolean {
    return [...this.#peers.values()].every(({ status }) => status.isFullyStreamedOrDown);
  }

  supportsFailover(id: MemberId): boolean {
    return this.#peers.get(id)?.status.supportsFailover === true;
  }

  send(messages: readonly Message[]): void {
    const lastResponses = messages.length > 1 ? lastAppendResponses(messages) : undefined;
    for (const message of messages) {
      const { to, type } = message;
      if (type === MessageType.MsgAppResp && (lastResponses?.get(to) ?? message) !== message)
        continue;
      if (type === MessageType.MsgApp) this.meters.appendsSent++;
      try {
        const peer = this.#peers.get(to);
        if (peer === undefined) this.#sendToRemote(message);
        else peer.send(message);
      } catch (error) {
        this.#contain(to, error);
        if (type === MessageType.MsgSnap) this.#events.snapshotSent(to, false);
      }
    }
    for (const peer of this.#peers.values()) {
      try {
        peer.flush();
      } catch (error) {
        this.#contain(peer.id, error);
      }
    }
  }

  /** To raft, a bug in the transport is a lost message, which it sends again. */
  #contain(id: MemberId, error: unknown): void {
    this.#ports.logger.contained('peer', error, { 'remote-peer-id': hexId(id) });
    this.#events.unreachable(id);
  }

  /** See `StreamRequests.call`. */
  request(
    id: MemberId,
    rpc: StreamRpc,
    text: string,
    byHttp: () => Promise<string>,
  ): Promise<string> {
    return this.#peers.get(id)?.requests.call(rpc, text, byHttp) ?? byHttp();
  }

  addPeer(id: MemberId, urls: readonly string[]): void {
    if (this.#isStopped || this.#peers.has(id) || id === this.identity.memberId) return;
    this.#withUrls(id, urls, (parsed) => {
      this.#remotes.get(id)?.stop();
      this.#remotes.delete(id);
      this.#peers.set(id, new Peer(this.#viewOf(id), parsed, this.#context));
      this.#logPeerAdded('added remote peer', id, urls);
    });
  }

  addRemote(id: MemberId, urls: readonly string[]): void {
    if (this.#isStopped || id === this.identity.memberId || this.#ports.isRemoved(id)) return;
    if (this.hasPeer(id) || this.#remotes.has(id) || this.#remotes.size >= REMOTES_MAX) return;
    this.#withUrls(id, urls, (parsed) => {
      this.#remotes.set(id, new Remote(this.#viewOf(id), parsed, this.#context));
      this.#logPeerAdded('added new remote peer', id, urls);
    });
  }

  updatePeer(id: MemberId, urls: readonly string[]): void {
    const peer = this.#peers.get(id);
    // A member that had no valid URL has not been added.
    if (peer === undefined) return this.addPeer(id, urls);
    this.#withUrls(id, urls, (parsed) => {
      peer.update(parsed);
      this.#ports.logger.info('updated remote peer', {
        'local-member-id': hexId(this.identity.memberId),
        'updated-remote-peer-id': hexId(id),
        'updated-remote-peer-urls': urls,
      });
    });
  }

  removePeer(id: MemberId): void {
    const peer = this.#peers.get(id);
    if (peer === undefined) return;
    this.#peers.delete(id);
    const stopped: Promise<void> = peer
      .stop()
      .catch((error: unknown) => this.#contain(id, error))
      .finally(() => this.#stopping.delete(stopped));
    this.#stopping.add(stopped);
    this.#ports.logger.info('removed remote peer', {
      'local-member-id': hexId(this.identity.memberId),
      'removed-remote-peer-id': hexId(id),
    });
  }

  removeAllPeers(): void {
    for (const id of this.#peers.keys()) this.removePeer(id);
  }

  hasPeer(id: MemberId): boolean {
    return this.#peers.has(id);
  }

  isRemoved(id: MemberId): boolean {
    return this.#ports.isRemoved(id);
  }

  /** The counters for a sender that claims to be `id`. All unknown senders share one set. */
  countersOf(id: MemberId): PeerCounters {
    const isKnown = this.#peers.has(id) || this.#remotes.has(id);
    return isKnown ? this.meters.of(id) : this.meters.unknownSender;
  }

  /** Attaches a stream that peer `id` has dialled. Messages to that peer are written to `sink`. */
  attach(id: MemberId, kind: StreamKind, sink: StreamSink, supportsFailover: boolean): void {
    const peer = this.#peers.get(id);
    assert(peer !== undefined, 'a stream must belong to a known peer');
    peer.attach(kind, sink, supportsFailover);
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#events.stop();
    for (const remote of this.#remotes.values()) remote.stop();
    this.#remotes.clear();
    this.removeAllPeers();
    await Promise.all(this.#stopping);
    this.boundedLog.flush();
    await this.#client.close();
  }

  checkInvariants(): void {
    for (const peer of this.#peers.values()) peer.checkInvariants();
    for (const id of this.#remotes.keys())
      assert(!this.#peers.has(id), 'a member must not be both a peer and a remote');
    assert(this.#remotes.size <= REMOTES_MAX, 'remotes must not exceed REMOTES_MAX');
  }

  #sendToRemote(message: Message): void {
    const remote = this.#remotes.get(message.to);
    if (remote !== undefined) {
      remote.send(message);
      return;
    }
    if (message.type === MessageType.MsgSnap) this.#events.snapshotSent(message.to, false);
    this.#ports.logger.debug('ignored message send request; unknown remote peer target', {
      type: messageTypeName(message.type),
      'unknown-target-peer-id': hexId(message.to),
    });
  }

  #viewOf(id: MemberId): PeerView {
    const { clock, logger } = this.#ports;
    const counters = this.meters.of(id);
    const boundedLog = new BoundedLog(logger, this.#ports, 1);
    const becameActive = (): void => this.#events.becameActive(id);
    const gone = (): void => this.#events.gone(id);
    const status = new PeerStatus(id, counters, { clock, logger, boundedLog, becameActive, gone });
    return { id, status, counters, boundedLog };
  }

  /** Calls `use` with the valid URLs, if there are any. They come from a header, or from any raft log. */
  #withUrls(
    id: MemberId,
    urls: readonly string[],
    use: (urls: readonly MemberUrl[]) => void,
  ): void {
    try {
      const parsed = parsePeerUrls(urls);
      if (parsed.length === 0 || parsed.length < urls.length) {
        const fields = { 'remote-peer-id': hexId(id), 'remote-peer-urls': urls };
        this.#ports.logger.warn('ignored the invalid URLs of a remote peer', fields);
      }
      if (parsed.length > 0) use(parsed);
    } catch (error) {
      this.#contain(id, error);
    }
  }

  #logPeerAdded(message: string, id: MemberId, urls: readonly string[]): void {
    this.#ports.logger.info(message, {
      'local-member-id': hexId(this.identity.memberId),
      'remote-peer-id': hexId(id),
      'remote-peer-urls': urls,
    });
  }
}

/** The last MsgAppResp for each receiver. It supersedes the earlier ones, which are not sent. */
function lastAppendResponses(messages: readonly Message[]): ReadonlyMap<MemberId, Message> {
  const last = new Map<MemberId, Message>();
  for (const message of messages) {
    if (message.type === MessageType.MsgAppResp) last.set(message.to, message);
  }
  return last;
}
