/** What follows a mismatch, in a simulated cluster of which one member is restored alone. */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { fromLatin1 } from '../../../../../src/base/bytes.ts';
import { FileError } from '../../../../../src/base/ports/file-system.ts';
import { Provenance } from '../../../../../src/member/runtime/divergence/provenance.ts';
import { VerdictKeeper } from '../../../../../src/member/runtime/divergence/verdict-keeper.ts';
import { propose, reconfigure } from '../../../../../src/member/runtime/tasks/async-calls.ts';
import { Store } from '../../../../../src/mvcc/index.ts';
import { CompactionRequest, RangeRequest } from '../../../../../src/pb/index.ts';
import type { SimMachine } from '../../../../sim/cluster/sim-machine.ts';
import { SimDisks } from '../../../../sim/sim-disks.ts';
import { FakeUnaryCall } from '../../../../support/server/fake-calls.ts';
import {
  outvoted,
  restoredAlone,
  startedIntoTie,
  tied,
} from '../../../../support/server/restored-alone.ts';

const trustOf = (...machines: SimMachine[]) =>
  machines.map(({ member }) => member?.verdict.trust).join();
const isCopy = ({ member }: SimMachine) => JSON.parse(member?.divergence.respond('0') ?? '').isCopy;

function without(name: string, { host }: SimMachine): void {
  let { services } = host;
  const respond = (rpc: string, text: string) =>
    rpc === name ? undefined : services?.respond(rpc, text);
  Object.defineProperty(host, 'services', {
    get: () => services && { ...services, respond },
    set: (next) => {
      services = next;
    },
  });
}

/** `wrong` is down, and `third` has a copy of the state of `right`. Only snapshots can bring either back. */
async function tiedWithCopy() {
  const cluster = await tied();
  const { sim, wrong, right, third, fill, lead } = cluster;
  await fill();
  await lead(right);
  for (const machine of [wrong, third]) without('log-tail', machine);
  third.boot();
  await sim.pass(3000);
  wrong.crash('kill');
  await sim.run(() => trustOf(third) === 'tiedAndRejecting', 30_000, 'a snapshot');
  return cluster;
}

it('DIVERGE-I6 hashes decide a tie with a voter that has no summary -> summaries do not renew it', async (t) => {
  const { sim, right, third, boot } = await tied();
  without('summary', third);
  await boot(third);
  await sim.run(() => trustOf(right) === 'trusted', 20_000, 'equal hashes');
  const comparisons = t.mock.method(right.process.member.divergence, 'compareHashes');
  await sim.pass(20_000);
  assert.deepEqual([trustOf(right), comparisons.mock.callCount()], ['trusted', 0]);
});

describe('DIVERGE-I4 a verdict', () => {
  it('outlasts equal summaries, and ends when the KV hashes are equal', async () => {
    const { sim, wrong, right, swap, put } = await outvoted();
    await swap();
    await sim.pass(10_000);
    assert.equal(wrong.member?.store.keyDigest, right.member?.store.keyDigest);
    assert.equal(trustOf(wrong, right), 'outvoted,trusted');
    await put('k');
    const { member } = right.process;
    const revision = member.store.currentRevision;
    await sim.settled(propose(member, 'compaction', CompactionRequest.create({ revision })));
    await sim.run(() => trustOf(wrong) === 'trusted', 20_000, 'equal hashes');
  });

  it('causes no scan while the summaries differ', async (t) => {
    const scans = t.mock.method(Store.prototype, 'scanHashKv');
    await (await outvoted()).sim.pass(20_000);
    assert.equal(scans.mock.callCount(), 0);
  });

  it('outlasts a power loss of all members, and ends with --force-new-cluster', async () => {
    const { sim, wrong, right, boot } = await outvoted();
    for (const machine of sim.machines) machine.crash('power');
    await boot(wrong, right);
    assert.equal(trustOf(wrong, right), 'outvoted,trusted');
    right.crash('kill');
    for (const forceNewCluster of [true, false]) {
      wrong.crash('power');
      wrong.flags = { forceNewCluster };
      await boot(wrong);
      assert.equal(trustOf(wrong), 'trusted');
    }
  });

  it('holds in memory while it cannot be written, and is written later', async (t) => {
    const { sim, wrong, third, boot, lines } = await restoredAlone();
    const { background } = wrong.disks.files;
    const create = background.createFile.bind(background);
    const full = t.mock.method(background, 'createFile', (path: string, bytes: Uint8Array) =>
      path.includes('provenance')
        ? Promise.reject(new FileError('FILE_NO_SPACE', { path, message: 'full' }))
        : create(path, bytes),
    );
    await boot(wrong);
    assert.equal(trustOf(wrong), 'outvoted');
    assert.equal(lines('failed to write member/provenance.json'), 1);
    full.mock.restore();
    await sim.pass(3000);
    for (const machine of [wrong, third]) machine.crash('power');
    await boot(wrong);
    assert.equal(trustOf(wrong), 'outvoted');
  });

  it('ends with its backend, even if provenance.json is left behind and a voter is down', async (t) => {
    const { wrong, third, fill, boot } = await outvoted();
    wrong.crash('kill');
    await fill();
    const unaware = t.mock.method(Provenance.prototype, 'save', async () => {});
    await boot(wrong);
    for (const machine of [wrong, third]) machine.crash('kill');
    unaware.mock.restore();
    await boot(wrong);
    assert.equal(trustOf(wrong), 'trusted');
  });

  it('ends if an earlier version has forced a new cluster', async (t) => {
    const { sim, wrong, boot } = await outvoted();
    for (const machine of sim.machines) machine.crash('kill');
    t.mock.method(VerdictKeeper, 'clearStored', async () => {});
    wrong.flags = { forceNewCluster: true };
    await boot(wrong);
    assert.equal(trustOf(wrong), 'trusted');
  });

  it('names only former members -> the member counts towards the quorum that confirms its hash', async () => {
    const { sim, right, third, boot } = await restoredAlone();
    const { provenance } = third;
    assert.ok(provenance);
    provenance.update({ outvotedBy: ['a', 'b'] });
    await sim.settled(provenance.save());
    third.crash('kill');
    third.boot();
    await sim.run(() => trustOf(third) === 'outvoted', 5000, 'the stored verdict');
    await boot(third);
    assert.equal(trustOf(right, third), 'trusted,trusted');
  });

  it('ends with a snapshot, which the others confirm', async () => {
    const { wrong, fill, boot } = await outvoted();
    wrong.crash('kill');
    await fill();
    await boot(wrong);
    assert.deepEqual([trustOf(wrong), isCopy(wrong)], ['trusted', false]);
  });
});

describe('DIVERGE-I6 a tie', () => {
  for (const sendsOlderEntries of [true, false])
    it(`the third member gets entries, and decides; --snapshot-catchup-entries is ${sendsOlderEntries ? 'not ' : ''}set`, async () => {
      const { wrong, right, third, fill, lead, boot, lines } = await tied({ sendsOlderEntries });
      await fill();
      await lead(wrong);
      await boot(third);
      assert.equal(trustOf(wrong, right, third), 'outvoted,trusted,trusted');
      assert.equal(lines('sending snapshot'), 0);
    });

  it('outlasts equal summaries and restarts, and is then decided by hashes', async () => {
    const { sim, wrong, right, third, swap, boot } = await tied();
    await swap();
    for (const machine of [wrong, right]) machine.crash('power');
    await boot(wrong, right);
    assert.equal(trustOf(wrong, right), 'tied,tied');
    await boot(third);
    await sim.pass(10_000);
    assert.equal(trustOf(wrong, right, third), 'outvoted,trusted,trusted');
  });

  it('a snapshot is withheld until the quorum needs the follower, whose copy outvotes nobody', async () => {
    const { sim, wrong, right, third, fill, lead, boot, lines } = await tied();
    await fill();
    await lead(wrong);
    without('log-tail', third);
    third.boot();
    await sim.pass(25_000);
    assert.deepEqual([lines('withholding a snapshot'), lines('sending snapshot')], [3, 0]);
    right.crash('kill');
    await boot(right);
    assert.equal(lines('sending snapshot'), 0);
    right.crash('kill');
    await sim.run(() => third.isPublished, 20_000, 'a snapshot');
    await sim.pass(3000);
    assert.equal(trustOf(third), 'tiedAndRejecting');
    await boot(right);
    assert.equal(trustOf(wrong, right, third), 'tied,tied,tiedAndRejecting');
    assert.equal(isCopy(third), true);
  });

  it('outlasts a power loss of the peer, and a lag for which it needs a snapshot', async () => {
    const { sim, wrong, right, third, fill, boot, lines } = await tiedWithCopy();
    wrong.crash('power');
    await fill();
    await boot(third);
    wrong.boot();
    await sim.pass(25_000);
    assert.equal(trustOf(wrong, right, third), 'tied,tied,tiedAndRejecting');
    assert.equal(lines('a tie has ended'), 0);
  });

  it('ends when the peer is emptied, also for a member that has restarted or inherited it', async () => {
    const { sim, wrong, right, third, fill, boot } = await tiedWithCopy();
    await fill();
    for (const machine of [right, third]) machine.crash('power');
    await boot(right, third);
    assert.equal(trustOf(right, third), 'tied,tiedAndRejecting');
    wrong.disks = new SimDisks();
    wrong.flags = { initialClusterState: 'existing' };
    wrong.reusesLostId = true;
    await boot(wrong);
    await sim.pass(10_000);
    assert.equal(trustOf(wrong, right, third), 'trusted,trusted,trusted');
  });

  it('an outvoted member that must lead sends its log', async () => {
    const { wrong, right, third, fill, lead, boot } = await outvoted();
    await lead(right);
    third.crash('kill');
    await fill();
    right.crash('kill');
    await boot(third);
    assert.equal(trustOf(wrong, third), 'outvoted,trusted');
    assert.equal(third.member?.raft.isLeader, true);
  });
});

describe('DIVERGE-I8 a member that starts into a tie', () => {
  it('rejects clients and votes, while the other side serves; no restart changes that', async () => {
    const { wrong, right, put, boot, lines } = await startedIntoTie();
    assert.equal(lines('has started into a tie'), 1);
    for (const restarted of [[], [wrong], [right], [wrong, right]]) {
      for (const machine of restarted) machine.crash('power');
      await boot(wrong, right);
      assert.equal(trustOf(wrong, right), 'tiedAndRejecting,tied');
      assert.equal(right.member?.raft.isLeader, true);
      await put('other');
    }
  });

  it('is outvoted when the third member returns', async () => {
    const { wrong, right, third, boot } = await startedIntoTie();
    await boot(third);
    assert.equal(trustOf(wrong, right, third), 'outvoted,trusted,trusted');
  });

  it('serves if the third member agrees with it after both sides have started into the tie', async () => {
    const { wrong, right, third, boot } = await restoredAlone();
    for (const machine of [right, third]) machine.crash('kill');
    await boot(wrong, right);
    assert.equal(trustOf(wrong, right), 'tiedAndRejecting,tiedAndRejecting');
    await boot(third);
    assert.equal(trustOf(wrong, right, third), 'outvoted,trusted,trusted');
    assert.equal(right.provenance?.record.hasStartedIntoTie, false);
  });

  it('serves once the other side is removed', async () => {
    const { sim, wrong, right, third, boot } = await restoredAlone();
    const { member } = right.process;
    const remove = (id: bigint) =>
      sim.settled(reconfigure((done) => member.reconfiguration.remove(id, done)));
    const lost = third.process.member.raft.id;
    third.crash('kill');
    await boot(wrong);
    await remove(lost);
    assert.equal(trustOf(wrong), 'tiedAndRejecting');
    await remove(member.raft.id);
    await sim.run(() => trustOf(wrong) === 'trusted', 10_000, 'the end of the tie');
  });
});

it('DIVERGE-I3: a call that arrives before the first comparison waits for its result', async () => {
  const { sim, wrong, third } = await restoredAlone();
  third.crash('kill');
  const key = fromLatin1('k');
  const failures = [];
  for (const machine of [third, wrong]) {
    machine.boot();
    await sim.run(() => machine.member?.cluster.version !== undefined, 5000, 'a start');
    const method = machine.process.services.get('/etcdserverpb.KV/Range');
    assert.ok(method?.kind === 'unary');
    const call = new FakeUnaryCall();
    method.handler(call, RangeRequest.encode(RangeRequest.create({ key, serializable: true })));
    await sim.run(() => call.isOver, 20_000, 'a response');
    assert.equal(machine.member?.divergence.isCompared, true);
    failures.push(call.failure?.code);
  }
  assert.deepEqual(failures, [undefined, 'Unavailable']);
});

it('DIVERGE-I3: without a quorum, a serializable read is served, and a linearizable one never precedes the comparison', async () => {
  const { sim, wrong, right, third } = await tied();
  for (const machine of [wrong, right]) machine.crash('kill');
  wrong.boot();
  await sim.run(() => wrong.member !== undefined, 5000, 'a start');
  const read = async (serializable: boolean, limitMs: number) => {
    const method = wrong.process.services.get('/etcdserverpb.KV/Range');
    assert.ok(method?.kind === 'unary');
    const call = new FakeUnaryCall();
    method.handler(
      call,
      RangeRequest.encode(RangeRequest.create({ key: fromLatin1('k'), serializable })),
    );
    await sim.run(() => call.isOver, limitMs, 'a response');
    return call.failure?.message ?? 'served';
  };
  assert.equal(await read(true, 3100), 'served');
  assert.equal(await read(true, 10), 'served');
  assert.equal(await read(false, 7100), 'etcdserver: request timed out');
  for (const machine of [right, third]) machine.boot();
  assert.match(await read(false, 7100), /has diverged/);
});
