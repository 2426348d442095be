/** A simulated cluster of three, in which `wrong` is restored alone, and so applies one put twice. */
import { mock } from 'node:test';
import { defined } from '../../../src/base/assert.ts';
import { fromLatin1 } from '../../../src/base/bytes.ts';
import { propose, transferLeadership } from '../../../src/member/runtime/tasks/async-calls.ts';
import {
  Compare,
  CompareTarget,
  PutRequest,
  RequestOp,
  TxnRequest,
} from '../../../src/pb/index.ts';
import { SimCluster } from '../../sim/cluster/sim-cluster.ts';
import type { SimMachine } from '../../sim/cluster/sim-machine.ts';
import { restoredDisks, saveSnapshot } from '../../sim/disaster/snapshot-files.ts';
import { SeededRandom } from '../../sim/seeded-random.ts';
import { OPTIONS_DEFAULT } from '../../sim/sim-member.ts';

const putOf = (key: string, value: string) =>
  PutRequest.create({ key: fromLatin1(key), value: fromLatin1(value) });

/** All three run, with the same data. */
export async function threeMembers({ sendsOlderEntries = true } = {}) {
  const snapshots = {
    ...OPTIONS_DEFAULT.snapshots,
    snapshotCatchupEntries: 30,
    maxWals: 0,
    sendsOlderEntries,
  };
  const printed: string[] = [];
  const ignore = () => {};
  const observer = {
    started: ignore,
    sends: ignore,
    failed: (text: string, error: unknown) => sim.fail(text, error),
  };
  const sim: SimCluster = new SimCluster(
    new SeededRandom(1),
    { founders: 3, members: { ...OPTIONS_DEFAULT, snapshots } },
    {
      print: (line) => printed.push(line),
      events: { observer, applied: ignore, snapshotSaved: ignore, ended: ignore },
    },
  );
  sim.found(() => ({ rate: 1, wallOffsetMs: 0 }));
  const [wrong, right, third] = sim.machines as [SimMachine, SimMachine, SimMachine];
  const boot = async (...machines: SimMachine[]) => {
    for (const machine of machines) if (!machine.isUp) machine.boot();
    await sim.run(() => machines.every(({ isPublished }) => isPublished), 20_000, 'a start');
    await sim.pass(6000);
  };
  const lead = (to: SimMachine) =>
    sim.settled(
      transferLeadership(
        defined(sim.leaders[0]?.member, 'a member leads'),
        to.process.member.raft.id,
      ),
    );
  const put = (key: string, value = 'v') =>
    sim.settled(propose(right.process.member, 'put', putOf(key, value)));
  await boot(wrong, right, third);
  await put('k');
  const compare = [
    Compare.create({ key: fromLatin1('k'), target: CompareTarget.MOD, modRevision: 2 }),
  ];
  const ifUnchanged = (value: string) => {
    const success = [RequestOp.create({ requestPut: putOf('k', value) })];
    return TxnRequest.create({ compare, success });
  };
  return {
    sim,
    wrong,
    right,
    third,
    boot,
    lead,
    put,
    /** Fails only on `wrong`, which makes the summaries equal. */
    swap: () => sim.settled(propose(right.process.member, 'txn', ifUnchanged('new'))),
    /** Adds entries that change nothing, and are larger than a snapshot. */
    fill: async () => {
      await sim.pass(3000);
      const txn = {
        ...ifUnchanged('x'.repeat(2000)),
        compare: [{ ...(compare[0] as Compare), modRevision: 1 }],
      };
      for (let count = 0; count < 100; count++)
        await sim.settled(propose(right.process.member, 'txn', txn));
    },
    lines: (text: string) => printed.filter((line) => line.includes(text)).length,
  };
}

/** Leaves `wrong` stopped. */
export async function restoredAlone(options = {}) {
  const cluster = await threeMembers(options);
  const { sim, wrong, right, lead } = cluster;
  await lead(wrong);
  wrong.crash('kill');
  await sim.pass(3000);
  const file = await sim.settled(saveSnapshot(right.process.member));
  wrong.disks = await restoredDisks(file, wrong, { machines: sim.machines, token: 'etcd-cluster' });
  return cluster;
}

export async function outvoted() {
  const cluster = await restoredAlone();
  await cluster.boot(cluster.wrong);
  return cluster;
}

/** `third` is down, and `wrong` has found the tie in its first comparison. */
export async function startedIntoTie() {
  const cluster = await restoredAlone();
  cluster.third.crash('kill');
  await cluster.boot(cluster.wrong);
  return cluster;
}

/** `third` is down. Both sides serve, since `right` gives no summary until `wrong` has started. */
export async function tied(options = {}) {
  const cluster = await restoredAlone(options);
  cluster.third.crash('kill');
  const silence = mock.method(cluster.right.process.member.divergence, 'respond', () => undefined);
  await cluster.boot(cluster.wrong);
  silence.mock.restore();
  await cluster.sim.pass(3000);
  return cluster;
}
