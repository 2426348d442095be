/** `/v2/stats`: statistics of this member, the leader and the v2 store. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { goDurationText } from '../../../base/go-duration.ts';
import type { Clock } from '../../../base/ports/clock.ts';
import type { Scheduler, Timer } from '../../../base/ports/scheduler.ts';
import { goJson, hexId } from '../../../member/cluster/member.ts';
import type { MemberView, RaftStatus } from '../../../member/runtime/member-view.ts';
import { sendText } from '../../../server/http/responses.ts';
import type { Replica } from '../../../v2/index.ts';
import { timeText } from './go-text.ts';
import { sendV2Json, sendV2Message } from './v2-responses.ts';

const NS_PER_MS = 1_000_000n;
/** The window over which rates are computed. */
const RATE_WINDOW_MS = 1000;

/** The traffic with a peer, as statistics show it. */
export interface PeerTraffic {
  readonly sentBytes: number;
  readonly receivedBytes: number;
  readonly sentFailures: number;
  readonly latency: {
    readonly count: number;
    readonly lastMs: number;
    readonly averageMs: number;
    readonly deviationMs: number;
    readonly minMs: number;
    readonly maxMs: number;
  };
}

export interface StatsPorts {
  readonly member: Pick<MemberView, 'cluster'> & {
    readonly raft: RaftStatus & { readonly leaderKnownSinceMs: number };
  };
  readonly peers: {
    readonly appendsSent: number;
    readonly appendsReceived: number;
    /** Keyed by member ID in hex. */
    readonly all: ReadonlyMap<string, PeerTraffic>;
  };
  readonly tree: { readonly replica: Replica };
  readonly clock: Clock;
  readonly scheduler: Scheduler;
}

const NO_TRAFFIC: PeerTraffic = {
  sentBytes: 0,
  receivedBytes: 0,
  sentFailures: 0,
  latency: { count: 0, lastMs: 0, averageMs: 0, deviationMs: 0, minMs: 0, maxMs: 0 },
};

interface Totals {
  readonly sent: number;
  readonly sentBytes: number;
  readonly received: number;
  readonly receivedBytes: number;
}

export class StatsHandler {
  readonly #ports: StatsPorts;
  readonly #startMs: number;
  readonly #timer: Timer;
  #before: Totals;
  #last: Totals;

  constructor(ports: StatsPorts) {
    this.#ports = ports;
    this.#startMs = ports.clock.monotonicMs();
    this.#before = this.#last = this.#totals();
    this.#timer = ports.scheduler.every(RATE_WINDOW_MS, () => {
      this.#before = this.#last;
      this.#last = this.#totals();
    });
  }

  stop(): void {
    this.#timer.cancel();
  }

  /** `name`: what follows `/v2/stats/` in the path. */
  serve({ method }: IncomingMessage, response: ServerResponse, name: string): void {
    const isKnown = name === 'self' || name === 'leader' || name === 'store';
    if (!isKnown) return sendText(response, 404, '404 page not found\n');
    if (method !== 'GET' && method !== 'HEAD') {
      response.setHeader('Allow', 'GET,HEAD');
      return sendText(response, 405, 'Method Not Allowed\n');
    }
    if (name === 'self') sendV2Json(response, 200, goJson(this.#self()));
    else if (name === 'store') sendV2Json(response, 200, goJson(this.#store()));
    else if (this.#ports.member.raft.isLeader) sendV2Json(response, 200, goJson(this.#leader()));
    else sendV2Message(response, 403, 'not current leader');
  }

  #self(): object {
    const { raft, cluster } = this.#ports.member;
    const { sent, received } = this.#last;
    const leadsForMs = this.#ports.clock.monotonicMs() - raft.leaderKnownSinceMs;
    return {
      name: cluster.member(cluster.localId)?.name ?? '',
      id: hexId(cluster.localId),
      state: raft.isLeader ? 'StateLeader' : 'StateFollower',
      startTime: this.#timeOf(this.#startMs),
      leaderInfo: {
        leader: hexId(raft.leader),
        uptime: goDurationText(leadsForMs),
        startTime: this.#timeOf(raft.leaderKnownSinceMs),
      },
      recvAppendRequestCnt: this.#ports.peers.appendsReceived,
      recvPkgRate: rate(received - this.#before.received),
      recvBandwidthRate: rate(this.#last.receivedBytes - this.#before.receivedBytes),
      sendAppendRequestCnt: this.#ports.peers.appendsSent,
      sendPkgRate: rate(sent - this.#before.sent),
      sendBandwidthRate: rate(this.#last.sentBytes - this.#before.sentBytes),
    };
  }

  #leader(): object {
    const { member, peers } = this.#ports;
    const local = hexId(member.cluster.localId);
    const followers = member.cluster.members
      .map(({ id }) => hexId(id))
      .filter((id) => id !== local)
      .map((id) => [id, followerOf(peers.all.get(id))] as const);
    return { leader: local, followers: Object.fromEntries(followers) };
  }

  #store(): object {
    const { counters, watchers } = this.#ports.tree.replica;
    const { gets, sets, deletes, updates, creates, swaps, comparedDeletes } = counters;
    return {
      getsSuccess: gets.good,
      getsFail: gets.failed,
      setsSuccess: sets.good,
      setsFail: sets.failed,
      deleteSuccess: deletes.good,
      deleteFail: deletes.failed,
      updateSuccess: updates.good,
      updateFail: updates.failed,
      createSuccess: creates.good,
      createFail: creates.failed,
      compareAndSwapSuccess: swaps.good,
      compareAndSwapFail: swaps.failed,
      compareAndDeleteSuccess: comparedDeletes.good,
      compareAndDeleteFail: comparedDeletes.failed,
      expireCount: counters.expired,
      watchers,
    };
  }

  #totals(): Totals {
    const { appendsSent: sent, appendsReceived: received, all } = this.#ports.peers;
    let [sentBytes, receivedBytes] = [0, 0];
    for (const traffic of all.values()) {
      sentBytes += traffic.sentBytes;
      receivedBytes += traffic.receivedBytes;
    }
    return { sent, sentBytes, received, receivedBytes };
  }

  /** Formats a monotonic timestamp as wall-clock time. */
  #timeOf(monotonicMs: number): string {
    const { clock } = this.#ports;
    const agoMs = clock.monotonicMs() - monotonicMs;
    return timeText(BigInt(Math.round(clock.wallMs() - agoMs)) * NS_PER_MS);
  }
}

/** Returns a per-second rate, or undefined for 0 so that the JSON omits the field. */
function rate(perPeriod: number): number | undefined {
  return perPeriod === 0 ? undefined : (perPeriod * 1000) / RATE_WINDOW_MS;
}

function followerOf({ latency, sentFailures }: PeerTraffic = NO_TRAFFIC): object {
  return {
    latency: {
      current: latency.lastMs,
      average: latency.averageMs,
      standardDeviation: latency.deviationMs,
      minimum: latency.minMs,
      maximum: latency.maxMs,
    },
    counts: { fail: sentFailures, success: latency.count },
  };
}
