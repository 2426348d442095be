import assert from 'node:assert/strict';
import { before, describe, it } from 'node:test';
import { BackendError, Bucket } from '../../../../src/base/ports/backend.ts';
import { utf8Bytes } from '../../../../src/base/utf8.ts';
import { memberJson } from '../../../../src/member/cluster/member.ts';
import { storedMembership } from '../../../../src/member/cluster/stored-membership.ts';
import { v2StoreJson } from '../../../../src/member/cluster/v2-store-json.ts';
import { receiveSnapshot } from '../../../../src/member/state-transfer/receive-snapshot.ts';
import { ReceivedSnapshots } from '../../../../src/member/state-transfer/received-snapshots.ts';
import {
  type StagedSnapshot,
  stageSnapshot,
} from '../../../../src/member/state-transfer/stage-snapshot.ts';
import { loadMeta } from '../../../../src/mvcc/index.ts';
import { MemoryBackend } from '../../../sim/memory-backend.ts';
import { MemoryFileSystem, PowerLossError } from '../../../sim/memory-file-system.ts';
import { SeededRandom } from '../../../sim/seeded-random.ts';
import { SimDisks } from '../../../sim/sim-disks.ts';
import {
  filledState,
  inParts,
  MEMBER,
  memoryGrowingFiles,
  namedRows,
  noPause,
  PLACE,
  snapshotBytes,
} from '../../../support/server/snapshots.ts';
import { NO_KEPT_STATES } from '../../../support/server/start-ports.ts';

const SNAP = '/member/snap';
const KV = '/member/kv';
const OLD_KEY = utf8Bytes('old');

let bytes: Uint8Array;
let expected: Record<string, unknown>;
before(async () => {
  // Enough rows to need more than one batch.
  const state = await filledState(12_000);
  bytes = await snapshotBytes(state);
  expected = await namedRows(state.backend);
});

/** The disk of a member that has an existing backend and a received snapshot. */
class Machine {
  readonly disks: SimDisks;

  private constructor(disks: SimDisks) {
    this.disks = disks;
  }

  static async make(snapshot = bytes): Promise<Machine> {
    const files = new MemoryFileSystem();
    files.makeDirectory(SNAP);
    files.syncDirectory('/');
    files.syncDirectory('/member');
    const machine = new Machine(new SimDisks(files));
    const backend = await machine.disks.openBackend(KV);
    const batch = backend.batch();
    batch.put(Bucket.key, OLD_KEY, OLD_KEY);
    await batch.commit();
    await backend.close();
    const ports = { received: machine.received, createFile: memoryGrowingFiles(files) };
    await receiveSnapshot(PLACE, inParts(snapshot, 32_768), { ...ports, yieldTurn: noPause });
    return machine;
  }

  get received(): ReceivedSnapshots {
    return new ReceivedSnapshots(SNAP, this.disks.files, NO_KEPT_STATES);
  }

  stage(yieldTurn = noPause, data?: Uint8Array): Promise<StagedSnapshot> {
    const stage = () => this.disks.stageBackend(KV);
    return stageSnapshot({ metadata: PLACE, data }, { received: this.received, stage, yieldTurn });
  }

  /** Installs the snapshot, from the import to the removal of the previous state. */
  async install(): Promise<void> {
    const current = await this.disks.openBackend(KV);
    const staged = await this.stage();
    await staged.adopt();
    await current.close();
    await staged.removePrevious(noPause);
    await this.received.removeThrough(PLACE.index);
    await staged.backend.close();
  }

  /** Returns which state a restart opens, and checks that it is complete, with no leftovers. */
  async stateAfterRestart(): Promise<'old' | 'new'> {
    const backend = await this.disks.openBackend(KV);
    const names = this.disks.files.list(KV).filter((name) => name !== 'current.tmp');
    assert.equal(names.length, 2, names.join(' '));
    const isOld = backend.getSync(Bucket.key, OLD_KEY) !== undefined;
    if (!isOld) {
      await loadMeta(backend);
      assert.deepEqual(await namedRows(backend), expected);
    }
    await backend.close();
    return isOld ? 'old' : 'new';
  }

  afterPowerLoss(seed: number): Machine {
    return new Machine(this.disks.afterPowerLoss(new SeededRandom(seed)));
  }
}

describe('stage a snapshot', () => {
  it('IMAGE-I6: imports the rows, index and term; the old state stays until adopt', async () => {
    const machine = await Machine.make();
    const current = await machine.disks.openBackend(KV);
    let turns = 0;
    const staged = await machine.stage(async () => {
      turns++;
    });
    assert.ok(turns > 20, 'the import yields to the event loop');
    assert.deepEqual(staged.place, PLACE);
    assert.equal(staged.meta.consistentIndex, PLACE.index);
    assert.equal(staged.meta.term, PLACE.term);
    assert.equal(staged.meta.currentRevision, 12_001);
    assert.deepEqual(await namedRows(staged.backend), expected);
    await staged.backend.close();
    await current.close();
    assert.equal(await machine.stateAfterRestart(), 'old');
  });

  it("the message has a v2 store -> its members replace the database's rows", async () => {
    const state = await filledState(1);
    state.buffer.put(Bucket.membersRemoved, utf8Bytes('9'), utf8Bytes('removed'));
    const members = [
      { ...MEMBER, peerURLs: ['http://moved:2380'] },
      { ...MEMBER, id: 9n, isLearner: true },
    ];
    const data = utf8Bytes(v2StoreJson({ members, removed: [5n], version: undefined }));
    const staged = await (await Machine.make(await snapshotBytes(state))).stage(noPause, data);
    assert.deepEqual(await storedMembership(staged.backend), {
      members,
      removed: [5n],
      version: '3.6.0',
      downgradeTarget: undefined,
    });
  });

  it("stale member rows of etcd 3.5 -> corrected by the message's configuration", async () => {
    const state = await filledState(1);
    for (const stale of [{ isLearner: true }, { id: 8n }, { id: 9n }]) {
      const member = { ...MEMBER, ...stale };
      state.buffer.put(Bucket.members, utf8Bytes(`${member.id}`), utf8Bytes(memberJson(member)));
    }
    const staged = await (await Machine.make(await snapshotBytes(state))).stage();
    assert.deepEqual(await storedMembership(staged.backend), {
      members: [MEMBER, { ...MEMBER, id: 9n, isLearner: true }],
      removed: [0x1fn, 8n],
      version: '3.6.0',
      downgradeTarget: undefined,
    });
  });

  it('after an install, a restart opens the new state, and the old one is deleted', async () => {
    const machine = await Machine.make();
    await machine.install();
    assert.equal(await machine.stateAfterRestart(), 'new');
    assert.deepEqual(machine.disks.files.list(KV), ['2', 'current']);
    assert.deepEqual(machine.disks.files.list(SNAP), []);
  });

  it('discard deletes the staged directory, and a later install succeeds', async () => {
    const machine = await Machine.make();
    const current = await machine.disks.openBackend(KV);
    await (await machine.disks.stageBackend(KV)).discard();
    assert.deepEqual(machine.disks.files.list(KV), ['1', 'current']);
    await current.close();
    await machine.install();
    assert.equal(await machine.stateAfterRestart(), 'new');
  });

  it('IMAGE-I7: a power loss at any call leaves one complete state, old or new', async () => {
    const probe = await Machine.make();
    const before = probe.disks.files.calls;
    await probe.install();
    const calls = probe.disks.files.calls - before;
    const states: string[] = [];
    for (let count = 0; count < calls; count++) {
      const machine = await Machine.make();
      machine.disks.files.losePowerAfter(count);
      await assert.rejects(machine.install(), PowerLossError);
      states.push(await machine.afterPowerLoss(count).stateAfterRestart());
    }
    assert.deepEqual(new Set(states), new Set(['old', 'new']));
    assert.deepEqual(states, states.toSorted().reverse(), 'the switch is never undone');
  });

  it('a failed batch -> BackendError, and the old state is kept', async () => {
    for (const nth of [1, 2]) {
      const machine = await Machine.make();
      const current = await machine.disks.openBackend(KV);
      const stage = async () => {
        const staged = await machine.disks.stageBackend(KV);
        if (staged.backend instanceof MemoryBackend) staged.backend.failCommit(nth);
        return staged;
      };
      const ports = { received: machine.received, stage, yieldTurn: noPause };
      await assert.rejects(
        stageSnapshot({ metadata: PLACE, data: undefined }, ports),
        BackendError,
      );
      await current.close();
      assert.deepEqual(machine.disks.files.list(KV), ['1', 'current']);
      assert.equal(await machine.stateAfterRestart(), 'old');
    }
  });

  it('IMAGE-I8: startup detects that the backend has lost an imported batch', async () => {
    const machine = await Machine.make();
    const current = await machine.disks.openBackend(KV);
    const staged = await machine.stage();
    await staged.adopt();
    await current.close();
    assert.ok(staged.backend instanceof MemoryBackend);
    const disk = staged.backend.crash();
    assert.ok(disk.batches.length > 1);
    disk.dropBatch(0);
    const isIncomplete = (error: unknown): boolean =>
      error instanceof BackendError && error.code === 'BACKEND_CORRUPT';
    await assert.rejects(loadMeta(await MemoryBackend.open(disk)), isIncomplete);
  });
});
