/**
 * The network between simulated processes. Each direction of a connection has its own quality,
 * and may be cut. What arrives does so in a task of the receiver: one that is paused gets it
 * later, one that has ended never.
 */

import type { Backups } from '../../../src/features/backup/backups.ts';
import type { SelfHealing } from '../../../src/features/self-healing/self-healing.ts';
import type { FirstStart } from '../../../src/member/first-start/first-start.ts';
import type { PeerServices } from '../../../src/server/peer/serve/peer-services.ts';
import { Figures } from '../cluster/figures.ts';
import type { ProcessTime } from '../process-time.ts';
import type { SeededRandom } from '../seeded-random.ts';
import type { SimTrace } from '../sim-trace.ts';
import type { ServingMember } from './client-connection.ts';
import type { SimPeerTransport } from './sim-peer-transport.ts';

/** A machine on the network, and what listens there now. */
export class Host {
  /** Of a client's certificate. */
  commonName: string | undefined = 'root';
  readonly name: string;
  /** Differs from those of all others. */
  readonly number: number;
  readonly time: ProcessTime;
  /** Undefined while nothing listens. */
  transport: SimPeerTransport | undefined;
  services: PeerServices | undefined;
  backups: Backups | undefined;
  selfHealing: SelfHealing | undefined;
  /** Set while the peer port of a member that does not run yet is served. */
  starting: Pick<FirstStart, 'report'> | undefined;
  serving: ServingMember | undefined;

  constructor(name: string, number: number, time: ProcessTime) {
    this.name = name;
    this.number = number;
    this.time = time;
  }

  /** Nothing listens any more. */
  close(): void {
    this.transport = undefined;
    this.services = undefined;
    this.selfHealing = undefined;
    this.backups = undefined;
    this.starting = undefined;
    this.serving = undefined;
  }
}

export interface LinkQuality {
  readonly delayMs: number;
  /** Up to so much comes on top. */
  readonly jitterMs: number;
  readonly lossPermille: number;
  readonly duplicatePermille: number;
  /** How often something is not held back by what was sent before. */
  readonly reorderPermille: number;
}

export const GOOD_LINK: LinkQuality = {
  delayMs: 0.3,
  jitterMs: 0.5,
  lossPermille: 0,
  duplicatePermille: 0,
  reorderPermille: 0,
};

/** `silent`: what is sent vanishes. `refused`: the sender is told. */
export type CutKind = 'silent' | 'refused';

interface Link {
  quality: LinkQuality;
  /** Added to the delay of `quality`. */
  extraDelayMs: number;
  readonly distanceMs: number;
  cut: CutKind | undefined;
  hasFirewall: boolean;
  /** What arrives in order arrives after this. */
  lastArrivalMs: number;
}

/** What the sender could know of what it sent. */
export type Fate = 'sent' | 'lost' | 'refused';

export interface NetworkCounts {
  posted: number;
  lost: number;
  duplicated: number;
  reordered: number;
}

export interface PostOptions {
  /** It must not come twice. */
  readonly once?: boolean;
  /** Deliver only to this incarnation of the receiving process, not to one started later. */
  readonly life?: number | undefined;
}

/** Between two things that arrive in order. */
const ORDER_MS = 0.001;

export class SimNetwork {
  readonly trace: SimTrace;
  readonly random: SeededRandom;
  readonly counts: NetworkCounts = { posted: 0, lost: 0, duplicated: 0, reordered: 0 };
  /** How often a part of a snapshot breaks its transfer off, and how long each takes. */
  snapshotAbortPermille = 0;
  snapshotPartMs = 0;
  /** How long it takes to open the connection of a peer request. Raft's streams stay open. */
  connectMs = 0;
  /** How often a member starts without the feature of decision 0025. */
  legacyPermille = 0;
  /** The delay between any two hosts that have peer URLs. No fault changes it. */
  distanceMs = 0;
  readonly figures: Figures = new Figures();
  readonly #links = new Map<number, Link>();
  readonly #byUrl = new Map<string, Host>();
  #hosts = 0;

  constructor(random: SeededRandom, trace: SimTrace) {
    this.random = random;
    this.trace = trace;
  }

  /** A new machine, which is found at `urls`. */
  join(name: string, time: ProcessTime, urls: readonly string[] = []): Host {
    const host = new Host(name, this.#hosts++, time);
    for (const url of urls) this.#byUrl.set(url, host);
    return host;
  }

  /** Makes `url` lead to `host`, as a DNS record does. */
  point(url: string, host: Host): void {
    this.#byUrl.set(url, host);
  }

  hostAt(url: string): Host | undefined {
    return this.#byUrl.get(url);
  }

  /** Sets how good the way from `from` to `to` is. */
  setQuality(from: Host, to: Host, quality: LinkQuality): void {
    this.#link(from, to).quality = quality;
  }

  /** Delays everything from `from` to `to`. A change of the delay does not reorder messages. */
  setExtraDelay(from: Host, to: Host, ms: number): void {
    this.#link(from, to).extraDelayMs = ms;
  }

  /** Nothing gets from `from` to `to`. */
  cut(from: Host, to: Host, kind: CutKind): void {
    this.#link(from, to).cut = kind;
  }

  /**
   * Resets the streams that `from` has dialled to `to`, and refuses new ones. Unless the link is cut
   * too, messages still cross, on the other connections.
   */
  raiseFirewall(from: Host, to: Host): void {
    this.#link(from, to).hasFirewall = true;
    from.time.arrive(0, () => from.transport?.streamsClosed(to, ['dialled']));
    to.time.arrive(0, () => to.transport?.streamsClosed(from, ['accepted']));
  }

  /** Whether no fault affects either direction. */
  isGood(a: Host, b: Host): boolean {
    return [this.#link(a, b), this.#link(b, a)].every(
      (link) =>
        link.cut === undefined &&
        !link.hasFirewall &&
        link.quality === GOOD_LINK &&
        link.extraDelayMs === 0,
    );
  }

  refusesDials(from: Host, to: Host): boolean {
    const { hasFirewall, cut } = this.#link(from, to);
    return hasFirewall || cut === 'refused';
  }

  /** Undoes `cut` and `raiseFirewall` for the link from `from` to `to`. The link keeps its quality. */
  heal(from: Host, to: Host): void {
    this.#link(from, to).cut = undefined;
    this.#link(from, to).hasFirewall = false;
  }

  /** Undoes every cut, and resets every link to good quality. */
  healAll(): void {
    for (const link of this.#links.values()) {
      link.cut = undefined;
      link.hasFirewall = false;
      link.quality = GOOD_LINK;
      link.extraDelayMs = 0;
    }
  }

  /** Sends a datagram: `deliver` runs at `to` once, never, or twice unless it must not. */
  post(from: Host, to: Host, deliver: () => void, options: PostOptions = {}): Fate {
    const link = this.#link(from, to);
    const { random, counts } = this;
    const { once = false, life } = options;
    counts.posted++;
    if (link.cut !== undefined) {
      counts.lost++;
      return link.cut === 'refused' ? 'refused' : 'lost';
    }
    if (random.chance(link.quality.lossPermille)) {
      counts.lost++;
      return 'lost';
    }
    if (random.chance(link.quality.reorderPermille)) {
      counts.reordered++;
      to.time.arrive(this.#delayMs(link) * 3, deliver, life);
    } else {
      this.#inOrder(link, to, deliver, life);
    }
    if (!once && random.chance(link.quality.duplicatePermille)) {
      counts.duplicated++;
      to.time.arrive(this.#delayMs(link) * 4, deliver, life);
    }
    return 'sent';
  }

  /** Sends a part of a stream: in order behind those before it. False: the stream is broken. */
  stream(from: Host, to: Host, deliver: () => void, life?: number): boolean {
    const link = this.#link(from, to);
    if (link.cut !== undefined) return false;
    this.#inOrder(link, to, deliver, life);
    return true;
  }

  #inOrder(link: Link, to: Host, deliver: () => void, life: number | undefined): void {
    const { nowMs } = to.time.time;
    const arrivalMs = Math.max(nowMs + this.#delayMs(link), link.lastArrivalMs + ORDER_MS);
    link.lastArrivalMs = arrivalMs;
    to.time.arrive(arrivalMs - nowMs, deliver, life, link);
  }

  #delayMs({ quality, extraDelayMs, distanceMs }: Link): number {
    return distanceMs + extraDelayMs + quality.delayMs + this.random.upTo(quality.jitterMs);
  }

  #link(from: Host, to: Host): Link {
    const number = from.number * 1024 + to.number;
    let link = this.#links.get(number);
    if (link === undefined) {
      const members = [...this.#byUrl.values()];
      link = {
        distanceMs: members.includes(from) && members.includes(to) ? this.distanceMs : 0,
        quality: GOOD_LINK,
        extraDelayMs: 0,
        cut: undefined,
        hasFirewall: false,
        lastArrivalMs: 0,
      };
      this.#links.set(number, link);
    }
    return link;
  }
}
