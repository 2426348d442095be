/** Simulated operator: adds, promotes and removes members, transfers leadership, defragments. */
import type { MemberId } from '../../../src/base/ids.ts';
import type { ClusterMember } from '../../../src/member/cluster/member.ts';
import {
  DefragmentRequest,
  MemberAddRequest,
  MemberPromoteRequest,
  MemberRemoveRequest,
  MoveLeaderRequest,
} from '../../../src/pb/index.ts';
import { SimClient } from '../clients/sim-client.ts';
import type { SimMachine } from '../cluster/sim-machine.ts';
import { ClientConnection } from '../network/client-connection.ts';
import { skewOf } from '../run/configuration.ts';
import type { Run } from '../run/run.ts';

export const TASKS = [
  'move-leader',
  'defragment',
  'add-learner',
  'add-voter',
  'promote',
  'remove',
] as const;

export type Task = (typeof TASKS)[number];

/** Machines there may be, those of removed members included. */
const MACHINES_MAX = 9;
/** How often a learner is tried to be promoted, where there is one. */
const PROMOTING_PERMILLE = 400;

export class Operator extends SimClient {
  readonly #run: Run;
  /** The members that it leaves. */
  readonly #membersMin: number;
  readonly #tasks: readonly Task[];

  constructor(run: Run, tasks: readonly Task[]) {
    super({ thinkMs: 300 + run.random.upTo(2000), timeoutMs: 10_000 }, run.clientPorts());
    this.#run = run;
    this.#membersMin = run.random.pick([1, 2, 3, 3]);
    this.#tasks = tasks.filter(() => run.random.chance(400));
  }

  protected act(): void {
    this.#beginOne();
    // Now and then two things at once.
    if (this.ports.random.chance(250)) this.#beginOne();
    this.next();
  }

  #beginOne(): void {
    // Learners are rare, and become voters only once they have caught up: then it is time.
    const isPromoting = this.#hasLearners && this.ports.random.chance(PROMOTING_PERMILLE);
    if (isPromoting) this.#begin.promote();
    else if (this.#tasks.length > 0) this.#begin[this.ports.random.pick(this.#tasks)]();
  }

  readonly #begin: Readonly<Record<Task, () => void>> = {
    'move-leader': () => {
      const leader = this.#run.cluster.leaders[0];
      const targetID = this.#someId(({ isLearner }) => !isLearner);
      if (leader === undefined || targetID === undefined) return;
      const bytes = MoveLeaderRequest.encode({ targetID });
      this.#do('move-leader', '/etcdserverpb.Maintenance/MoveLeader', bytes, leader);
    },
    defragment: () => {
      const path = '/etcdserverpb.Maintenance/Defragment';
      this.#do('defragment', path, DefragmentRequest.encode({}));
    },
    'add-learner': () => this.#add(true),
    'add-voter': () => this.#add(false),
    promote: () => {
      const ID = this.#someId(({ isLearner }) => isLearner);
      if (ID === undefined) return;
      this.#do(
        'promote',
        '/etcdserverpb.Cluster/MemberPromote',
        MemberPromoteRequest.encode({ ID }),
      );
    },
    remove: () => {
      const { membership = [] } = this.#run.cluster;
      const ID = this.#someId(() => true);
      if (ID === undefined || membership.length <= this.#membersMin) return;
      this.#do('remove', '/etcdserverpb.Cluster/MemberRemove', MemberRemoveRequest.encode({ ID }));
    },
  };

  get #hasLearners(): boolean {
    return this.#run.cluster.membership?.some(({ isLearner }) => isLearner) ?? false;
  }

  #add(isLearner: boolean): void {
    const { cluster, random, faults } = this.#run;
    if (cluster.machines.length >= MACHINES_MAX) return;
    const machine = cluster.addMachine(skewOf(random));
    const bytes = MemberAddRequest.encode({ peerURLs: [machine.peerUrl], isLearner });
    const task = isLearner ? 'add-learner' : 'add-voter';
    this.#do(task, '/etcdserverpb.Cluster/MemberAdd', bytes);
    faults?.bootLater(machine);
  }

  #someId(isMeant: (member: ClusterMember) => boolean): MemberId | undefined {
    const ids = (this.#run.cluster.membership ?? []).filter(isMeant).map(({ id }) => id);
    return ids.length === 0 ? undefined : this.ports.random.pick(ids);
  }

  #do(task: Task, path: string, bytes: Uint8Array, at?: SimMachine): void {
    const { network, host } = this.ports;
    const { cluster, figures } = this.#run;
    const connection =
      at === undefined ? this.connection() : new ClientConnection(network, host, at.host);
    cluster.trace.note(`operator: ${task}`);
    this.call(
      { path, bytes },
      (outcome) => {
        const text = outcome.kind === 'failed' ? outcome.failure.message : outcome.kind;
        cluster.trace.note(`operator: ${task} ${text}`);
        figures.add(`operator ${task} ${outcome.kind}`, 1);
        if (outcome.kind !== 'answered') this.leave();
      },
      connection,
    );
  }
}
