/** The console's methods about members. Other members are queried on their peer port. */
import { setTimeout as sleep } from 'node:timers/promises';
import { defined } from '../../../base/assert.ts';
import { EMPTY_BYTES } from '../../../base/bytes.ts';
import { messageOf } from '../../../base/error-text.ts';
import type { MemberId } from '../../../base/ids.ts';
import { RpcError } from '../../../grpc/index.ts';
import type { ServiceEntry } from '../../../member/api/decoded-request.ts';
import { alarmName } from '../../../member/api/maintenance.ts';
import { type ClusterMember, hexId } from '../../../member/cluster/member.ts';
import type { PeerActivity } from '../../../member/cluster/peer-activity.ts';
import { ServerError } from '../../../member/cluster/server-error.ts';
import { SLOW_CALLS_MAX } from '../../../member/meters/slow-calls.ts';
import type { Member } from '../../../member/runtime/member.ts';
import {
  ConsoleService,
  MemberChoice,
  MemberFacts,
  type MemberRow,
  type MembersResponse,
  Nothing,
  SeriesRequest,
  SeriesResponse,
  SlowRequestsResponse,
} from '../../../pb/generated/console.ts';
import type { MessageCodec } from '../../../pb/index.ts';
import { AlarmType } from '../../../pb/index.ts';
import { NO_MEMBER } from '../../../raft/index.ts';
import { ClientError } from '../../../server/client/errors.ts';
import {
  decodeResponse,
  type ExtensionRpcClient,
} from '../../../server/peer/rpc/extension-rpc-client.ts';
import type { ConsoleMethods } from './console-method.ts';
import type { MemberStatusHandler, StatusRpc } from './member-status-handler.ts';

/** Timeouts for the remote work only; `ExtensionRpcClient` adds an allowance for network delay. */
const TIMEOUTS_MS: Readonly<Record<StatusRpc, number>> = {
  facts: 1000,
  series: 1000,
  slow: 1500,
  'hand-over': 10_000,
  defragment: 3_600_000,
};
/** Another member's status is cached for this long, however many pages are open. */
const STATUS_CACHE_MS = 2000;
/** A defragmentation is no longer awaited once its member has been away for this long. */
const AWAY_MS = 10_000;

export interface ClusterMethodPorts {
  readonly member: Member;
  readonly statusHandler: MemberStatusHandler;
  readonly extensionRpc: ExtensionRpcClient;
  readonly peers: PeerActivity;
}

type MemberProgress = Pick<MemberRow, 'facts' | 'behind' | 'isConnected' | 'error'>;

/** Apply runs ahead of a slow WAL, so either can be the one that lags. */
function reachedIndex({ applied, synced }: MemberFacts): number {
  return synced === 0 ? applied : Math.min(applied, synced);
}

export class ClusterMethods {
  readonly #ports: ClusterMethodPorts;
  readonly #cache = new Map<MemberId, Promise<MemberProgress>>();
  #cachedAtMs = 0;

  constructor(ports: ClusterMethodPorts) {
    this.#ports = ports;
  }

  entries({ forUsers, forRoot }: ConsoleMethods): ServiceEntry[] {
    const { Members, Series, SlowRequests, DefragmentMember, MakeLeader } = ConsoleService.methods;
    const { raft } = this.#ports.member;
    return [
      forUsers(Members, () => this.#members()),
      forUsers(Series, (request) =>
        this.#callMember(request.member, 'series', SeriesResponse, SeriesRequest.encode(request)),
      ),
      forRoot(SlowRequests, () => this.#slowRequests()),
      forRoot(DefragmentMember, ({ id }) => this.#defragment(id).then(() => ({}))),
      forRoot(MakeLeader, async (choice) => {
        if (raft.leader === NO_MEMBER) throw new ServerError('SERVER_NO_LEADER', 'no leader');
        await this.#callMember(raft.leader, 'hand-over', Nothing, MemberChoice.encode(choice));
        return {};
      }),
    ];
  }

  async #callMember<T>(
    id: MemberId,
    rpc: StatusRpc,
    response: MessageCodec<T>,
    body = EMPTY_BYTES,
  ): Promise<T> {
    const { member, statusHandler, extensionRpc } = this.#ports;
    if (id === member.cluster.localId)
      return response.decode(await statusHandler.requests[rpc](body));
    member.cluster.checkExists(id);
    const peer = defined(member.cluster.member(id), 'the member must exist');
    const bytes = await extensionRpc.ask(peer, rpc, body, { timeoutMs: TIMEOUTS_MS[rpc] });
    return decodeResponse(peer, response, bytes);
  }

  /** A host that fails or freezes does not close the connection. */
  async #defragment(id: MemberId): Promise<void> {
    const ended = new AbortController();
    const failIfAway = async (): Promise<never> => {
      do await sleep(1000, undefined, { signal: ended.signal });
      while (this.#healthOf(id).downMs < AWAY_MS);
      const name = this.#ports.member.cluster.member(id)?.name ?? hexId(id);
      throw new RpcError('Unavailable', `${name} has stopped responding`);
    };
    try {
      await Promise.race([this.#callMember(id, 'defragment', Nothing), failIfAway()]);
    } finally {
      ended.abort();
      this.#cache.delete(id);
    }
  }

  async #members(): Promise<MembersResponse> {
    const { cluster, raft, alarms, clock, health } = this.#ports.member;
    const nowMs = clock.monotonicMs();
    if (nowMs >= this.#cachedAtMs + STATUS_CACHE_MS) {
      this.#cache.clear();
      this.#cachedAtMs = nowMs;
    }
    this.#cache.delete(cluster.localId);
    return {
      members: await Promise.all(cluster.members.map((one) => this.#row(one))),
      alarms: alarms
        .list(AlarmType.NONE)
        .map(({ memberID, alarm }) => ({ member: memberID, name: alarmName(alarm) })),
      leader: raft.leader,
      ledMs: Math.max(0, Math.round(nowMs - raft.leaderKnownSinceMs)),
      spareVoters: health.spareVoters,
    };
  }

  async #row({ id, name, peerURLs, clientURLs, isLearner }: ClusterMember): Promise<MemberRow> {
    const progress = this.#cache.get(id) ?? this.#progressOf(id);
    this.#cache.set(id, progress);
    const urls = { peerUrls: [...peerURLs], clientUrls: [...clientURLs] };
    return { id, name, isLearner, ...urls, ...(await progress), ...this.#healthOf(id) };
  }

  #healthOf(id: MemberId): Pick<MemberRow, 'downMs' | 'isDownSinceStart' | 'isSynced'> {
    const { health, clock } = this.#ports.member;
    const peer = health.peers.get(id);
    const nowMs = clock.monotonicMs();
    const downMs = Math.round(nowMs - (peer?.awaySinceMs ?? nowMs));
    return {
      downMs,
      isDownSinceStart: peer?.hasBeenPresent === false,
      isSynced: health.isSynced(id),
    };
  }

  async #progressOf(id: MemberId): Promise<MemberProgress> {
    const { raft } = this.#ports.member;
    const committed = raft.committedIndex;
    const { facts, isConnected, error } = await this.#callMember(id, 'facts', MemberFacts)
      .then((facts) => ({ facts, isConnected: true, error: '' }))
      .catch((failure: unknown) => ({ facts: undefined, ...this.#afterFailure(id, failure) }));
    // A new leader has a match index of 0 for a member that it has not reached yet.
    const reached = facts === undefined ? (raft.matchOf(id) ?? 0) : reachedIndex(facts);
    const behind = reached <= 0 ? -1 : Math.max(0, committed - reached);
    return { facts, isConnected, behind, error };
  }

  #afterFailure(id: MemberId, failure: unknown): Pick<MemberRow, 'isConnected' | 'error'> {
    // A member that runs etcd responds with 404, which still proves that it is reachable.
    if (failure instanceof RpcError && failure.code === 'Unimplemented')
      return { isConnected: true, error: '' };
    // Raft's streams can outlive a certificate, or a firewall's permission for new connections. After
    // a timeout they prove nothing, since a hung process keeps them open.
    const cause = failure instanceof RpcError ? failure.cause : undefined;
    const hasTimedOut = cause instanceof ClientError && cause.code === 'CLIENT_TIMEOUT';
    const isConnected = !hasTimedOut && this.#ports.peers.activeSince(id) !== undefined;
    return { isConnected, error: messageOf(failure) };
  }

  async #slowRequests(): Promise<SlowRequestsResponse> {
    const notAsked: string[] = [];
    const responses = await Promise.all(
      this.#ports.member.cluster.members.map(({ id, name }) =>
        this.#callMember(id, 'slow', SlowRequestsResponse).catch(() => {
          notAsked.push(name || hexId(id));
          return SlowRequestsResponse.create();
        }),
      ),
    );
    const requests = responses.flatMap((response) => response.requests);
    return {
      requests: requests.sort((a, b) => b.timeMs - a.timeMs).slice(0, SLOW_CALLS_MAX),
      notAsked: notAsked.sort(),
    };
  }
}
