import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { concatBytes } from '../../../../src/base/bytes.ts';
import { type BackendBatch, Bucket } from '../../../../src/base/ports/backend.ts';
import { utf8Bytes, utf8Text } from '../../../../src/base/utf8.ts';
import { v2StoreJson } from '../../../../src/member/cluster/v2-store-json.ts';
import { MemberSnapshotExchange } from '../../../../src/member/state-transfer/member-snapshots.ts';
import { ReceivedSnapshots } from '../../../../src/member/state-transfer/received-snapshots.ts';
import { SnapshotError } from '../../../../src/member/state-transfer/snapshot-error.ts';
import { stageSnapshot } from '../../../../src/member/state-transfer/stage-snapshot.ts';
import { MetaKey } from '../../../../src/mvcc/index.ts';
import { Message, MessageType, Snapshot, SnapshotMetadata } from '../../../../src/pb/index.ts';
import { MemoryFileSystem } from '../../../sim/memory-file-system.ts';
import { SimDisks } from '../../../sim/sim-disks.ts';
import {
  type FilledState,
  filledState,
  inParts,
  MEMBER,
  memoryGrowingFiles,
  namedRows,
  noPause,
  PLACE,
  snapshotOf,
} from '../../../support/server/snapshots.ts';

/** A MsgSnap as raft passes it to the transport. The state has advanced past its index. */
const MSG_SNAP = Message.create({
  type: MessageType.MsgSnap,
  to: 9n,
  from: 7n,
  term: 5,
  snapshot: Snapshot.create({ metadata: SnapshotMetadata.create({ index: 12, term: 2 }) }),
});

interface Side {
  readonly exchange: MemberSnapshotExchange;
  readonly received: ReceivedSnapshots;
  readonly disks: SimDisks;
}

function createSide(state: FilledState, appliedIndex = 0): Side {
  const files = new MemoryFileSystem();
  files.makeDirectory('/snap');
  files.makeDirectory('/kv');
  const disks = new SimDisks(files);
  const received = new ReceivedSnapshots('/snap', files, disks.keptStates('/kv'));
  const exchange = new MemberSnapshotExchange({
    beforeReceive: () => Promise.resolve(),
    received,
    createFile: memoryGrowingFiles(files),
    stage: () => disks.stageBackend('/kv'),
    yieldTurn: noPause,
    stateSnapshot: () => snapshotOf(state),
    appliedIndex: () => appliedIndex,
  });
  return { exchange, received, disks };
}

describe('snapshot exchange', () => {
  it('IMAGE-I9: the outgoing message has the current index, term and membership', async () => {
    const state = await filledState(50);
    const outgoing = await createSide(state).exchange.open(MSG_SNAP, 'bbolt');
    const { snapshot, ...rest } = outgoing.message;
    const { snapshot: _original, ...expected } = MSG_SNAP;
    assert.deepEqual(rest, expected);
    assert.deepEqual(snapshot?.metadata, PLACE);
    assert.equal(
      utf8Text(snapshot?.data ?? new Uint8Array()),
      v2StoreJson({ members: [MEMBER], removed: [0x1fn], version: '3.6.0' }),
    );
    assert.equal(state.backend.openViews, 1);
    await outgoing.close();
    assert.equal(state.backend.openViews, 0);
  });

  it('a snapshot sent to another member yields the same rows there', async () => {
    const state = await filledState(2000);
    const outgoing = await createSide(state).exchange.open(MSG_SNAP, 'bbolt');
    const receiver = createSide(await filledState(0));
    await receiver.exchange.save(outgoing.message, outgoing.body, 'bbolt');
    await outgoing.close();
    const current = await receiver.disks.openBackend('/kv');
    const staged = await stageSnapshot(
      { metadata: PLACE, data: undefined },
      {
        received: receiver.received,
        stage: () => receiver.disks.stageBackend('/kv'),
        yieldTurn: noPause,
      },
    );
    assert.deepEqual(await namedRows(staged.backend), await namedRows(state.backend));
    await staged.backend.close();
    await current.close();
  });

  it('obsolete snapshots are removed when the next snapshot arrives', async () => {
    const state = await filledState(5);
    const receiver = createSide(state, PLACE.index);
    const take = async (): Promise<void> => {
      const outgoing = await createSide(state).exchange.open(MSG_SNAP, 'bbolt');
      await receiver.exchange.save(outgoing.message, outgoing.body, 'bbolt');
      await outgoing.close();
    };
    await take();
    assert.equal(receiver.received.has(PLACE.index), true);
    const other = { ...PLACE, index: 31 };
    const message = Message.create({ ...MSG_SNAP, snapshot: Snapshot.create({ metadata: other }) });
    await assert.rejects(receiver.exchange.save(message, inParts(new Uint8Array(), 1), 'bbolt'));
    assert.deepEqual(receiver.disks.files.list('/snap'), []);
  });

  for (const missing of ['consistentIndex', 'term', 'confState'] as const) {
    it(`a state without ${missing} -> SnapshotError, and its view is closed`, async () => {
      const { backend, buffer } = await filledState(1);
      await buffer.flush();
      const batch = backend.batch();
      batch.remove(Bucket.meta, MetaKey[missing]);
      await batch.commit();
      await assert.rejects(
        createSide({ backend, buffer }).exchange.open(MSG_SNAP, 'bbolt'),
        SnapshotError,
      );
      assert.equal(backend.openViews, 0);
    });
  }

  const OLD_CLUSTER_VOTERS = utf8Bytes('{"voters":[1,2,3],"auto_leave":false}');
  const states: [name: string, change: (batch: BackendBatch) => void][] = [
    [
      'a database of etcd 3.4, without term and voters',
      (batch) => {
        for (const key of [MetaKey.term, MetaKey.confState]) batch.remove(Bucket.meta, key);
      },
    ],
    [
      "a database restored by etcdutl, with the old cluster's voters",
      (batch) => batch.put(Bucket.meta, MetaKey.confState, OLD_CLUSTER_VOTERS),
    ],
  ];
  for (const [name, change] of states) {
    it(`${name} -> gets the term and voters of the message`, async () => {
      const state = await filledState(3);
      await state.buffer.flush();
      const batch = state.backend.batch();
      change(batch);
      await batch.commit();
      const taken = await snapshotOf(state);
      const receiver = createSide(state);
      const message = Message.create({
        ...MSG_SNAP,
        snapshot: Snapshot.create({ metadata: PLACE }),
      });
      await receiver.exchange.save(message, taken.chunks(), 'bbolt');
      await taken.close();
      const staged = await stageSnapshot(
        { metadata: PLACE, data: undefined },
        {
          received: receiver.received,
          stage: () => receiver.disks.stageBackend('/kv'),
          yieldTurn: noPause,
        },
      );
      assert.deepEqual(staged.place, PLACE);
      assert.equal(staged.meta.term, PLACE.term);
      const confState = staged.backend.getSync(Bucket.meta, MetaKey.confState);
      assert.equal(
        utf8Text(confState ?? new Uint8Array()),
        '{"voters":[7,18446744073709551615],"learners":[9],"auto_leave":false}',
      );
    });
  }

  it('rows of meta that cannot be decoded -> SNAPSHOT_BAD_ROW', async () => {
    for (const key of [MetaKey.consistentIndex, MetaKey.term, MetaKey.storageVersion]) {
      const { backend, buffer } = await filledState(1);
      await buffer.flush();
      const batch = backend.batch();
      batch.put(Bucket.meta, key, concatBytes([Uint8Array.of(0xff), utf8Bytes('x')]));
      await batch.commit();
      const isBad = (error: unknown): boolean =>
        error instanceof SnapshotError && error.code === 'SNAPSHOT_BAD_ROW';
      await assert.rejects(snapshotOf({ backend, buffer }), isBad);
    }
  });
});
