/** Creates v2 nodes that must not exist yet, so that a write that is applied twice fails. */

import type { WriteOutcome } from '../../../src/features/v2/replicated-tree.ts';
import { ReplicatedTree } from '../../../src/features/v2/replicated-tree.ts';
import type { Member } from '../../../src/member/runtime/member.ts';
import { Replica, TreeError } from '../../../src/v2/index.ts';
import { RecordingLogger } from '../../support/fakes/recording-logger.ts';
import type { SimCluster } from '../cluster/sim-cluster.ts';
import type { SimMachine } from '../cluster/sim-machine.ts';
import { servingMember } from '../run/run.ts';
import type { ClientPorts } from './sim-client.ts';
import { SimClient } from './sim-client.ts';

const NEW_NODE = {
  kind: 'set',
  value: 'v',
  isDirectory: false,
  isRefresh: false,
  prevExist: false,
  prevValue: '',
  prevIndex: 0,
  expiresNs: 0n,
} as const;
const trees = new WeakMap<Member, ReplicatedTree>();

export function createV2Node(
  { process: { member }, host }: SimMachine,
  path: string,
): Promise<WriteOutcome> {
  const ports = {
    member,
    clock: member.clock,
    logger: new RecordingLogger(),
    scheduler: host.time,
    empty: () => new Replica(),
  };
  const tree = trees.get(member) ?? new ReplicatedTree(ports);
  if (!trees.has(member)) tree.start();
  trees.set(member, tree);
  return new Promise((resolve) => tree.write({ ...NEW_NODE, path }, resolve));
}

export class V2Client extends SimClient {
  /** The paths whose creation was acknowledged. */
  readonly created: string[] = [];
  readonly #cluster: SimCluster;

  constructor(cluster: SimCluster, ports: ClientPorts) {
    super({ thinkMs: 200, timeoutMs: 0 }, ports);
    this.#cluster = cluster;
  }

  protected act(): void {
    const machine = this.ports.random.pick(this.#cluster.inUse);
    const path = `/k${this.#cluster.steps}`;
    this.next();
    if (servingMember(machine) === undefined || machine.isStopping || machine.host.time.isPaused)
      return;
    void createV2Node(machine, path).then((outcome) => {
      if (outcome instanceof TreeError) this.#cluster.fail(`v2-once: ${JSON.stringify(outcome)}`);
      else if (!(outcome instanceof Error)) this.created.push(path);
    });
  }
}
