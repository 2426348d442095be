/** The console's methods about members. Other members are queried on their peer port. */
import { defined } from '../../base/assert.ts';
import { EMPTY_BYTES } from '../../base/bytes.ts';
import type { MemberId } from '../../base/ids.ts';
import { RpcError } from '../../grpc/index.ts';
import {
  Author,
  ConsoleService,
  MemberChoice,
  MemberFacts,
  type MemberRow,
  type MembersResponse,
  OriginRequest,
  SeriesRequest,
  SeriesResponse,
} from '../../pb/generated/console.ts';
import { AlarmType } from '../../pb/index.ts';
import { NO_MEMBER } from '../../raft/index.ts';
import type { ServiceEntry } from '../api/decoded-request.ts';
import { alarmName } from '../api/maintenance.ts';
import type { ClusterMember } from '../cluster/member.ts';
import { ServerError } from '../cluster/server-error.ts';
import type { Member } from '../member/member.ts';
import type { ExtensionRpcClient } from '../peer/rpc/extension-rpc-client.ts';
import type { ConsoleMethods } from './console-method.ts';
import type { MemberOutages } from './member-outages.ts';
import type { MemberStatusHandler, StatusRpc } from './member-status-handler.ts';

/** Timeouts for the remote work only; `ExtensionRpcClient` adds an allowance for network delay. */
const TIMEOUTS_MS: Readonly<Record<StatusRpc, number>> = {
  facts: 1000,
  series: 1000,
  origin: 1000,
  'hand-over': 10_000,
  defragment: 3_600_000,
};
/** Another member's status is cached for this long, however many pages are open. */
const STATUS_CACHE_MS = 2000;

export interface ClusterMethodPorts {
  readonly member: Member;
  readonly statusHandler: MemberStatusHandler;
  readonly extensionRpc: ExtensionRpcClient;
}

type MemberProgress = Pick<MemberRow, 'facts' | 'behind' | 'isConnected'>;

export class ClusterMethods {
  readonly #ports: ClusterMethodPorts;
  readonly #cache = new Map<MemberId, Promise<MemberProgress>>();
  readonly #outages: MemberOutages;
  #cachedAtMs = 0;

  constructor(ports: ClusterMethodPorts, outages: MemberOutages) {
    this.#outages = outages;
    this.#ports = ports;
  }

  entries({ forUsers, forRoot }: ConsoleMethods): ServiceEntry[] {
    const { Members, Series, Origin, DefragmentMember, MakeLeader } = ConsoleService.methods;
    const { raft } = this.#ports.member;
    return [
      forUsers(Members, () => this.#members()),
      forUsers(Series, async (request) =>
        SeriesResponse.decode(
          await this.#callMember(request.member, 'series', SeriesRequest.encode(request)),
        ),
      ),
      forRoot(Origin, (request) => this.#origin(request)),
      forRoot(DefragmentMember, ({ id }) => this.#callMember(id, 'defragment').then(() => ({}))),
      forRoot(MakeLeader, async (choice) => {
        if (raft.leader === NO_MEMBER) throw new ServerError('SERVER_NO_LEADER', 'no leader');
        await this.#callMember(raft.leader, 'hand-over', MemberChoice.encode(choice));
        return {};
      }),
    ];
  }

  async #callMember(id: MemberId, rpc: StatusRpc, body = EMPTY_BYTES): Promise<Uint8Array> {
    const { member, statusHandler, extensionRpc } = this.#ports;
    if (id === member.cluster.localId)
      return defined(await statusHandler.serve(rpc, body), 'the handler serves every StatusRpc');
    member.cluster.checkExists(id);
    return extensionRpc.ask(
      defined(member.cluster.member(id), 'the member exists'),
      rpc,
      body,
      TIMEOUTS_MS[rpc],
    );
  }

  async #members(): Promise<MembersResponse> {
    const { cluster, raft, alarms, clock } = this.#ports.member;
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
    };
  }

  async #row({ id, name, peerURLs, clientURLs, isLearner }: ClusterMember): Promise<MemberRow> {
    const progress = this.#cache.get(id) ?? this.#progressOf(id);
    this.#cache.set(id, progress);
    const urls = { peerUrls: [...peerURLs], clientUrls: [...clientURLs] };
    return { id, name, isLearner, ...urls, ...(await progress), ...this.#outages.of(id) };
  }

  /** An open connection proves nothing, since a hung process keeps it open: only a response does. */
  async #progressOf(id: MemberId): Promise<MemberProgress> {
    const { raft, clock } = this.#ports.member;
    const [committed, startMs] = [raft.committedIndex, clock.monotonicMs()];
    let [facts, isConnected] = [undefined as MemberFacts | undefined, true];
    try {
      facts = MemberFacts.decode(await this.#callMember(id, 'facts'));
    } catch (error) {
      // A member that runs etcd responds with 404, which still proves that it is reachable.
      isConnected = error instanceof RpcError && error.code === 'Unimplemented';
    }
    this.#outages.noteProbe(id, isConnected, startMs);
    // A new leader has a match index of 0 for a member that it has not reached yet.
    const reached = facts?.applied ?? raft.matchOf(id) ?? 0;
    const behind = reached === 0 ? -1 : Math.max(0, committed - reached);
    return { facts, isConnected, behind };
  }

  async #origin(request: OriginRequest): Promise<Author> {
    const responses = this.#ports.member.cluster.members.map(({ id }) =>
      this.#callMember(id, 'origin', OriginRequest.encode(request)).catch(() => EMPTY_BYTES),
    );
    return Author.decode(
      (await Promise.all(responses)).find(({ length }) => length > 0) ?? EMPTY_BYTES,
    );
  }
}
