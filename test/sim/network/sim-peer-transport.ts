/**
 * The transport of one simulated member. Peers greet each other now and then: who was heard from
 * lately is reachable. Messages cross as bytes, so that members share nothing.
 */

import type { ClusterId, MemberId } from '../../../src/base/ids.ts';
import type {
  PeerEvents,
  PeerTransport,
  SnapshotExchange,
  SnapshotFormat,
} from '../../../src/base/ports/peer-transport.ts';
import type { Timer } from '../../../src/base/ports/scheduler.ts';
import { Timeout } from '../../../src/base/running-time.ts';
import { Message, MessageType } from '../../../src/pb/index.ts';
import {
  DIAL_RETRY_MS,
  STREAM_READ_TIMEOUT_MS,
} from '../../../src/server/peer/dial/stream-reader.ts';
import { isBoundProposal } from '../../../src/server/peer/wire/bound-proposals.ts';
import type { Host, SimNetwork } from './sim-network.ts';
import { SimStreams, STREAM_SIDES, type StreamSide } from './sim-streams.ts';
import { IncomingSnapshot, sendSnapshot } from './snapshot-transfer.ts';

export interface SimPeerIdentity {
  readonly member: MemberId;
  readonly cluster: ClusterId;
}

export interface SimPeerPorts {
  readonly network: SimNetwork;
  readonly host: Host;
  readonly events: PeerEvents<Message>;
  readonly snapshots: SnapshotExchange<Message>;
  readonly isRemoved: (id: MemberId) => boolean;
  /** What else than its sender has kept a snapshot from being saved. */
  readonly onSaveError?: (error: unknown) => void;
}

interface Peer {
  /** Undefined where nobody is found at the URLs. */
  host: Host | undefined;
  /** Undefined while it is not reachable. */
  activeSinceMs: number | undefined;
  /** Runs while it is reachable. */
  silence: Timeout | undefined;
  greetedMs: number;
  readonly streams: SimStreams;
  /** As announced on the latest stream, which may be that of an earlier process. */
  supportsFailover: boolean;
}

const LOOK_MS = 250;
/** Between two greetings of a peer that is reachable. */
const GREETING_MS = 1500;
/** How long it may take to find out that a message was lost. */
const TOLD_MS = 50;
/** How often a loss is found out at all. */
const TOLD_PERMILLE = 300;

export class SimPeerTransport implements PeerTransport<Message> {
  readonly clusterId: ClusterId;
  /** Whether this process lacks the feature of decision 0025, as etcd-ts 0.4.0 does. */
  readonly isLegacy: boolean;
  readonly #id: MemberId;
  readonly #ports: SimPeerPorts;
  readonly #peers = new Map<MemberId, Peer>();
  readonly #remotes = new Map<MemberId, Host>();
  /** The peers that have ever announced the feature to this process. */
  readonly #announcers = new Set<MemberId>();
  readonly #timer: Timer;
  #isStopped = false;

  /** Listens at its host from now on. */
  constructor(identity: SimPeerIdentity, ports: SimPeerPorts) {
    this.#id = identity.member;
    this.clusterId = identity.cluster;
    this.#ports = ports;
    const { legacyPermille, random, figures } = ports.network;
    this.isLegacy = legacyPermille > 0 && random.chance(legacyPermille);
    if (this.isLegacy) figures.add('starts of legacy members', 1);
    this.#timer = ports.host.time.every(LOOK_MS, () => this.#look());
    ports.host.transport = this;
  }

  get activePeers(): number {
    let active = 0;
    for (const { activeSinceMs } of this.#peers.values()) if (activeSinceMs !== undefined) active++;
    return active;
  }

  activeSince(id: MemberId): number | undefined {
    return this.#peers.get(id)?.activeSinceMs;
  }

  get isFullyStreamed(): boolean {
    return [...this.#peers.values()].every(
      (peer) => peer.supportsFailover || peer.activeSinceMs === undefined,
    );
  }

  supportsFailover(id: MemberId): boolean {
    return this.#peers.get(id)?.supportsFailover === true;
  }

  /** To be called when the process exits. After a power loss, peers notice only the silence. */
  closeStreams(): void {
    const { network, host } = this.#ports;
    for (const { host: to } of this.#peers.values()) {
      if (to !== undefined) network.stream(host, to, () => to.transport?.streamsClosed(host));
    }
  }

  streamsClosed(from: Host, sides: readonly StreamSide[] = STREAM_SIDES): void {
    const { network, host } = this.#ports;
    const { random } = network;
    for (const [id, peer] of this.#peers) {
      if (peer.host !== from) continue;
      const closed = sides.filter((side) => peer.streams.close(side));
      if (!closed.includes('dialled')) continue;
      host.time.after(random.upTo(random.pick([2, DIAL_RETRY_MS])), () => this.#redial(id, peer));
    }
  }

  /** A dial that succeeds is modelled by the greetings. */
  #redial(id: MemberId, peer: Peer): void {
    const { network, host } = this.#ports;
    const target = peer.host;
    if (target === undefined) return;
    const { life } = host.time;
    const refused = (): void => {
      if (this.#peers.get(id) === peer) peer.streams.dialFailed();
    };
    if (network.refusesDials(host, target)) return host.time.defer(refused);
    network.post(host, target, () => {
      if (target.transport === undefined) network.post(target, host, refused, { life });
    });
  }

  #reportGone(id: MemberId): void {
    const { network, host, events } = this.#ports;
    const target = this.#peers.get(id)?.host;
    if (target === undefined || this.isLegacy) return;
    const when = target.transport === undefined ? 'after an exit' : 'while running';
    network.figures.add(`peers reported gone ${when}`, 1);
    network.trace.note(`${host.name} reports ${target.name} gone ${when}`);
    events.gone(id);
  }

  addPeer(id: MemberId, urls: readonly string[]): void {
    if (this.#isStopped || this.#peers.has(id) || id === this.#id) return;
    this.#remotes.delete(id);
    const host = this.#hostAt(urls);
    const peer: Peer = {
      host,
      activeSinceMs: undefined,
      silence: undefined,
      greetedMs: 0,
      streams: new SimStreams(id, this.#ports.host.time, () => this.#reportGone(id)),
      supportsFailover: false,
    };
    this.#peers.set(id, peer);
    this.#greet(peer);
  }

  addRemote(id: MemberId, urls: readonly string[]): void {
    const host = this.#hostAt(urls);
    if (this.#isStopped || host === undefined || id === this.#id) return;
    if (!this.#peers.has(id)) this.#remotes.set(id, host);
  }

  updatePeer(id: MemberId, urls: readonly string[]): void {
    const peer = this.#peers.get(id);
    if (peer !== undefined) peer.host = this.#hostAt(urls);
  }

  removePeer(id: MemberId): void {
    this.#peers.get(id)?.silence?.cancel();
    this.#peers.delete(id);
  }

  removeAllPeers(): void {
    for (const id of this.#peers.keys()) this.removePeer(id);
  }

  stop(): Promise<void> {
    this.#isStopped = true;
    this.#timer.cancel();
    this.closeStreams();
    this.removeAllPeers();
    this.#remotes.clear();
    const { host } = this.#ports;
    if (host.transport === this) host.transport = undefined;
    return Promise.resolve();
  }

  send(messages: readonly Message[]): void {
    if (this.#isStopped) return;
    const lastAnswers = lastAppendAnswers(messages);
    const batches = new Map<MemberId, Message[]>();
    for (const message of messages) {
      const { to, type } = message;
      if (type === MessageType.MsgAppResp && lastAnswers.get(to) !== message) continue;
      if (type === MessageType.MsgSnap) this.#sendSnapshot(message);
      else if (batches.has(to)) batches.get(to)?.push(message);
      else batches.set(to, [message]);
    }
    for (const [to, batch] of batches) this.#sendBatch(to, batch);
  }

  /** A member asks whether we are there, or says so. */
  greeted(from: MemberId, host: Host, isAnswer: boolean): void {
    if (this.#isStopped || this.#refuses(from, host)) return;
    if (!this.#knows(from, host)) return;
    if (!isAnswer) this.#post(host, (transport, own) => transport.greeted(this.#id, own, true));
  }

  /** The snapshot that a member begins to send; `done` says whether it was saved. */
  takeSnapshot(
    message: Message,
    format: SnapshotFormat,
    done: (isSaved: boolean) => void,
  ): IncomingSnapshot | undefined {
    const { host, events, snapshots, isRemoved, onSaveError } = this.#ports;
    if (this.#isStopped || isRemoved(message.from) || message.to !== this.#id) return undefined;
    const incoming = new IncomingSnapshot(host);
    snapshots.save(message, incoming.body(), format).then(
      () => {
        host.time.defer(() => {
          if (!this.#isStopped) events.received([message]);
          done(true);
        });
      },
      (error: unknown) => {
        host.time.defer(() => done(false));
        if (!incoming.isBroken) onSaveError?.(error);
      },
    );
    return incoming;
  }

  #received(
    from: MemberId,
    host: Host,
    frames: readonly Uint8Array[],
    wasAnnounced: boolean,
  ): void {
    if (this.#isStopped || this.#refuses(from, host)) return;
    this.#knows(from, host);
    const messages = frames.map((bytes) => Message.decode(bytes));
    const own = messages.flatMap((message) => {
      if (message.to !== this.#id) return [];
      if (!this.isLegacy || !isBoundProposal(message)) return [message];
      this.#ports.network.figures.add('proposals bound for a legacy member', 1);
      // One that was meant for an earlier process is lost (PEER-I11). Only a bug sends any other.
      return wasAnnounced ? [] : [{ ...message, term: 0 }];
    });
    if (own.length > 0) this.#ports.events.received(own);
  }

  /** Rejects a sender that was removed from the cluster, and notifies it of its removal. */
  #refuses(from: MemberId, host: Host): boolean {
    if (!this.#ports.isRemoved(from)) return false;
    this.#post(host, (transport) => {
      if (!transport.#isStopped && transport.#id === from) transport.#ports.events.removed();
    });
    return true;
  }

  #look(): void {
    const nowMs = this.#ports.host.time.monotonicMs();
    for (const [id, peer] of this.#peers) {
      if (peer.streams.isRedialling) this.#redial(id, peer);
      const isDue = peer.activeSinceMs === undefined || nowMs - peer.greetedMs >= GREETING_MS;
      if (isDue) this.#greet(peer);
    }
  }

  #greet(peer: Peer): void {
    peer.greetedMs = this.#ports.host.time.monotonicMs();
    if (peer.host === undefined) return;
    this.#post(peer.host, (transport, own) => transport.greeted(this.#id, own, false));
  }

  /** Something came from `id`; whether it is a peer. Others get answers, too: they know of us. */
  #knows(id: MemberId, host: Host): boolean {
    const peer = this.#peers.get(id);
    if (peer === undefined) {
      this.#remotes.set(id, host);
      return false;
    }
    const { time } = this.#ports.host;
    peer.silence?.touch();
    if (host.transport !== undefined) {
      const { network, host: own } = this.#ports;
      if (!network.refusesDials(own, host)) peer.streams.open('dialled');
      if (!network.refusesDials(host, own)) peer.streams.open('accepted');
      peer.supportsFailover = !this.isLegacy && !host.transport.isLegacy;
      if (peer.supportsFailover) this.#announcers.add(id);
    }
    if (peer.activeSinceMs === undefined) {
      peer.activeSinceMs = time.monotonicMs();
      peer.silence = new Timeout({ clock: time, scheduler: time }, STREAM_READ_TIMEOUT_MS, () => {
        peer.activeSinceMs = undefined;
        for (const side of STREAM_SIDES) peer.streams.close(side);
      });
      this.#ports.events.becameActive(id);
    }
    return true;
  }

  /** Has the transport at `to` take something in, with our host as where it comes from. */
  #post(to: Host, take: (transport: SimPeerTransport, from: Host) => void): void {
    const { network, host } = this.#ports;
    network.post(host, to, () => {
      if (to.transport?.clusterId === this.clusterId) take(to.transport, host);
    });
  }

  #sendBatch(to: MemberId, batch: readonly Message[]): void {
    const target = this.#peers.get(to)?.host ?? this.#remotes.get(to);
    if (target === undefined) return;
    const { network, host } = this.#ports;
    const frames = batch.map((message) => Message.encode(message));
    const { trace } = network;
    for (const { type, term, index, commit, entries } of batch) {
      trace.note(
        `${host.name}>${target.name} ${type} ${term} ${index} ${commit} ${entries.length}`,
      );
    }
    const { life } = host.time;
    const refused = (): void => this.#unreachable(to);
    const deliver = (): void => {
      if (target.transport?.clusterId === this.clusterId)
        target.transport.#received(this.#id, host, frames, this.#announcers.has(to));
      else network.post(target, host, refused, { once: true, life });
    };
    // A proposal that came twice would be applied twice: connections do not do that.
    const once = batch.some(({ type }) => type === MessageType.MsgProp);
    const fate = network.post(host, target, deliver, { once });
    const isTold = fate === 'refused' || (fate === 'lost' && network.random.chance(TOLD_PERMILLE));
    if (isTold) host.time.after(network.random.below(TOLD_MS), () => this.#unreachable(to));
  }

  #unreachable(id: MemberId): void {
    if (!this.#isStopped) this.#ports.events.unreachable(id);
  }

  #sendSnapshot(message: Message): void {
    const { network, host, snapshots, events } = this.#ports;
    const { to } = message;
    const report = (isSaved: boolean): void => {
      host.time.defer(() => {
        if (!this.#isStopped) events.snapshotSent(to, isSaved);
      });
    };
    const target = this.#peers.get(to)?.host;
    if (target === undefined) return report(false);
    if ((target.transport?.clusterId ?? this.clusterId) !== this.clusterId) return report(false);
    network.trace.note(`${host.name}>${target.name} snapshot`);
    void sendSnapshot(message, snapshots, { network, from: host, to: target }).then(report);
  }

  #hostAt(urls: readonly string[]): Host | undefined {
    return urls.map((url) => this.#ports.network.hostAt(url)).find((host) => host !== undefined);
  }
}

/** By receiver: the answers before the last one say nothing that it does not. */
function lastAppendAnswers(messages: readonly Message[]): ReadonlyMap<MemberId, Message> {
  const last = new Map<MemberId, Message>();
  for (const message of messages) {
    if (message.type === MessageType.MsgAppResp) last.set(message.to, message);
  }
  return last;
}
