/** The console's methods about members. Each member is asked at its desk, others over the peer port. */
import { defined } from '../../base/assert.ts';
import { EMPTY_BYTES } from '../../base/bytes.ts';
import type { MemberId } from '../../base/ids.ts';
import {
  Author,
  ConsoleService,
  MemberChoice,
  MemberFacts,
  type MemberRow,
  type MembersResponse,
  Moment,
  SeriesRequest,
  SeriesResponse,
} from '../../pb/generated/console.ts';
import { AlarmType } from '../../pb/index.ts';
import { NO_MEMBER } from '../../raft/index.ts';
import type { ServiceEntry } from '../api/decoded-request.ts';
import { alarmName } from '../api/maintenance.ts';
import type { ClusterMember } from '../cluster/member.ts';
import type { PeerActivity } from '../cluster/peer-activity.ts';
import { ServerError } from '../cluster/server-error.ts';
import type { Member } from '../member/member.ts';
import type { ExtensionRpcClient } from '../peer/rpc/extension-rpc-client.ts';
import type { ConsoleMethods } from './console-method.ts';
import type { MemberStatusHandler, StatusRpc } from './member-status-handler.ts';

const TIMEOUTS_MS: Readonly<Record<StatusRpc, number>> = {
  facts: 1000,
  series: 1000,
  origin: 1000,
  'hand-over': 10_000,
  defragment: 3_600_000,
};
/** Another member is asked for its facts so often at most, however many pages are open. */
const FACTS_KEPT_MS = 2000;

export interface ClusterMethodPorts {
  readonly member: Member;
  readonly desk: MemberStatusHandler;
  readonly questions: ExtensionRpcClient;
  readonly peers: PeerActivity;
}

type MemberProgress = Pick<MemberRow, 'facts' | 'behind'>;

export class ClusterMethods {
  readonly #ports: ClusterMethodPorts;
  readonly #kept = new Map<MemberId, Promise<MemberProgress>>();
  #keptSinceMs = 0;

  constructor(ports: ClusterMethodPorts) {
    this.#ports = ports;
  }

  entries({ forUsers, forRoot }: ConsoleMethods): ServiceEntry[] {
    const { Members, Series, Origin, DefragmentMember, MakeLeader } = ConsoleService.methods;
    const { raft } = this.#ports.member;
    return [
      forUsers(Members, () => this.#members()),
      forUsers(Series, async (asked) =>
        SeriesResponse.decode(await this.#ask(asked.member, 'series', SeriesRequest.encode(asked))),
      ),
      forRoot(Origin, (moment) => this.#origin(moment)),
      forRoot(DefragmentMember, ({ id }) => this.#ask(id, 'defragment').then(() => ({}))),
      forRoot(MakeLeader, async (choice) => {
        if (raft.leader === NO_MEMBER) throw new ServerError('SERVER_NO_LEADER', 'no leader');
        await this.#ask(raft.leader, 'hand-over', MemberChoice.encode(choice));
        return {};
      }),
    ];
  }

  async #ask(id: MemberId, question: StatusRpc, body = EMPTY_BYTES): Promise<Uint8Array> {
    const { member, desk, questions } = this.#ports;
    if (id === member.cluster.localId)
      return defined(await desk.answer(question, body), 'a desk answers its questions');
    member.cluster.checkExists(id);
    return questions.ask(
      defined(member.cluster.member(id), 'it exists'),
      question,
      body,
      TIMEOUTS_MS[question],
    );
  }

  async #members(): Promise<MembersResponse> {
    const { cluster, raft, alarms, clock } = this.#ports.member;
    const nowMs = clock.monotonicMs();
    if (nowMs >= this.#keptSinceMs + FACTS_KEPT_MS) {
      this.#kept.clear();
      this.#keptSinceMs = nowMs;
    }
    this.#kept.delete(cluster.localId);
    return {
      members: await Promise.all(cluster.members.map((one) => this.#row(one))),
      alarms: alarms
        .list(AlarmType.NONE)
        .map(({ memberID, alarm }) => ({ member: memberID, name: alarmName(alarm) })),
      leader: raft.leader,
      ledMs: Math.max(0, Math.round(nowMs - raft.leaderKnownSinceMs)),
    };
  }

  async #row({ id, name, peerURLs, isLearner }: ClusterMember): Promise<MemberRow> {
    const progress = this.#kept.get(id) ?? this.#progressOf(id);
    this.#kept.set(id, progress);
    const { facts, behind } = await progress;
    const isConnected = facts !== undefined || this.#ports.peers.activeSince(id) !== undefined;
    return { id, name, peerUrls: [...peerURLs], isLearner, isConnected, behind, facts };
  }

  async #progressOf(id: MemberId): Promise<MemberProgress> {
    const { raft } = this.#ports.member;
    const committed = raft.committedIndex;
    const facts = await this.#ask(id, 'facts')
      .then((bytes) => MemberFacts.decode(bytes))
      .catch(() => undefined);
    const reached = facts?.applied ?? raft.matchOf(id);
    return { facts, behind: reached === undefined ? -1 : Math.max(0, committed - reached) };
  }

  async #origin(moment: Moment): Promise<Author> {
    const asked = this.#ports.member.cluster.members.map(({ id }) =>
      this.#ask(id, 'origin', Moment.encode(moment)).catch(() => EMPTY_BYTES),
    );
    return Author.decode(
      (await Promise.all(asked)).find(({ length }) => length > 0) ?? EMPTY_BYTES,
    );
  }
}
