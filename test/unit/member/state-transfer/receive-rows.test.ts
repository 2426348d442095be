import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Bucket } from '../../../../src/base/ports/backend.ts';
import { FileError } from '../../../../src/base/ports/file-system.ts';
import { MemberSnapshotExchange } from '../../../../src/member/state-transfer/member-snapshots.ts';
import { ReceivedSnapshots } from '../../../../src/member/state-transfer/received-snapshots.ts';
import {
  RowStreamDecoder,
  STREAM_ROW_BYTES_MAX,
} from '../../../../src/member/state-transfer/row-stream.ts';
import { stageSnapshot } from '../../../../src/member/state-transfer/stage-snapshot.ts';
import { Message, MessageType, Snapshot } from '../../../../src/pb/index.ts';
import { SimDisks } from '../../../sim/sim-disks.ts';
import {
  type FilledState,
  filledState,
  inParts,
  memoryGrowingFiles,
  namedRows,
  noPause,
  PLACE,
  snapshotOf,
} from '../../../support/server/snapshots.ts';

const KV = '/kv';
const EMPTY = ['1', 'current'];
const messageFor = (metadata = PLACE) =>
  Message.create({ type: MessageType.MsgSnap, snapshot: Snapshot.create({ metadata }) });

async function member(state: FilledState, checkSpace?: (path: string, bytes: number) => void) {
  const disks = new SimDisks();
  disks.files.makeDirectory('/snap');
  const current = await disks.openBackend(KV);
  const received = new ReceivedSnapshots('/snap', disks.files, disks.keptStates(KV));
  const ports = { received, stage: () => disks.stageBackend(KV), yieldTurn: noPause };
  const exchange = new MemberSnapshotExchange({
    beforeReceive: () => Promise.resolve(),
    ...ports,
    checkSpace: async (path: string, bytes: number) => checkSpace?.(path, bytes),
    createFile: memoryGrowingFiles(disks.files),
    stateSnapshot: (format) => snapshotOf(state, format),
    appliedIndex: () => 0,
  });
  const save = (bytes: Uint8Array, partBytes = 1000) =>
    exchange.save(messageFor(), inParts(bytes, partBytes), 'rows');
  const list = () => disks.files.list(KV);
  return {
    disks,
    current,
    received,
    exchange,
    save,
    list,
    open: () => stageSnapshot({ metadata: PLACE, data: undefined }, ports),
  };
}

async function streamOf(state: FilledState): Promise<Uint8Array> {
  const outgoing = await (await member(state)).exchange.open(messageFor(), 'rows');
  const chunks = [];
  for await (const chunk of outgoing.body) chunks.push(chunk.slice());
  await outgoing.close();
  return new Uint8Array(Buffer.concat(chunks));
}

describe('a snapshot as a row stream', () => {
  for (const [rows, valueBytes, partBytes] of [
    [30, 20, 1],
    [30, 0, 7],
    [12_000, 20, 65_536],
    [12, 1_500_000, 65_536],
  ] as const) {
    it(`IMAGE-I6: round-trips ${rows} x ${valueBytes} B in chunks of ${partBytes} B`, async () => {
      const state = await filledState(rows, valueBytes);
      const receiver = await member(state);
      await receiver.save(await streamOf(state), partBytes);
      assert.deepEqual(receiver.disks.files.list('/snap'), []);
      const staged = await receiver.open();
      assert.deepEqual(staged.place, PLACE);
      assert.deepEqual(await namedRows(staged.backend), await namedRows(state.backend));
    });
  }

  it('IMAGE-I12: a truncated, corrupt or overlong stream is rejected and deleted', async () => {
    const state = await filledState(3);
    const bytes = await streamOf(state);
    const receiver = await member(state);
    const corrupt = [...bytes.keys()].flatMap((at) => [
      bytes.subarray(0, at),
      bytes.with(at, (bytes[at] as number) ^ 0x10),
    ]);
    for (const stream of [...corrupt, Buffer.concat([bytes, Buffer.alloc(1)])]) {
      await assert.rejects(receiver.save(stream), { code: 'SNAPSHOT_BAD_STREAM' });
      assert.deepEqual(receiver.list(), EMPTY);
    }
  });

  it("IMAGE-I12: a stream whose index differs from its message's is discarded", async () => {
    const state = await filledState(3);
    const receiver = await member(state);
    const other = messageFor({ ...PLACE, index: PLACE.index + 1 });
    const saving = receiver.exchange.save(other, inParts(await streamOf(state), 100), 'rows');
    await assert.rejects(saving, { code: 'SNAPSHOT_OTHER_INDEX' });
    assert.deepEqual(receiver.list(), EMPTY);
  });

  it('a row above STREAM_ROW_BYTES_MAX is rejected from its header alone', () => {
    const head = Buffer.from([Bucket.lease, 8, 0, 0, 0, 0, 0, 0, 0]);
    head.writeUInt32LE(STREAM_ROW_BYTES_MAX, 5);
    const decoder = new RowStreamDecoder(() => assert.fail('no row'));
    assert.throws(() => decoder.push(head), /a row of 1073741832 bytes/);
  });

  it('no space for a batch -> rejected before it is written', async () => {
    const state = await filledState(12, 1_500_000);
    const checkedSizes: number[] = [];
    const receiver = await member(state, (path, bytes) => {
      if (checkedSizes.push(bytes) === 2)
        throw new FileError('FILE_NO_SPACE', { path, message: 'full' });
    });
    await assert.rejects(receiver.save(await streamOf(state), 65_536), { code: 'FILE_NO_SPACE' });
    assert.ok(
      checkedSizes.every((bytes) => bytes > 8_000_000 && bytes < 10_000_000),
      checkedSizes.join(),
    );
    assert.deepEqual(receiver.list(), EMPTY);
  });

  it('stopping the member aborts a stalled transfer and deletes its files', async () => {
    const state = await filledState(3);
    const receiver = await member(state);
    let stopped: Promise<void> | undefined;
    async function* silent() {
      yield (await streamOf(state)).subarray(0, 50);
      stopped = receiver.exchange.stop().then(() => assert.deepEqual(receiver.list(), EMPTY));
      await new Promise(() => undefined);
    }
    const saving = receiver.exchange.save(messageFor(), silent(), 'rows');
    await assert.rejects(saving, { code: 'SERVER_STOPPED' });
    await stopped;
    await assert.rejects(receiver.save(new Uint8Array()), { code: 'SERVER_STOPPED' });
  });

  it('a duplicate is stored once, survives a restart, and is removed once obsolete', async () => {
    const state = await filledState(3);
    const receiver = await member(state);
    for (const _ of [1, 2]) await receiver.save(await streamOf(state));
    await receiver.current.close();
    await receiver.disks.openBackend(KV);
    await receiver.received.removeThrough(PLACE.index - 1);
    assert.deepEqual(receiver.list(), ['1', '2', 'current']);
    await receiver.received.removeThrough(PLACE.index);
    assert.deepEqual(receiver.list(), EMPTY);
  });

  it('concurrent duplicates are stored once, and not visible before being durable', async (t) => {
    const state = await filledState(3);
    const receiver = await member(state);
    const { files } = receiver.disks;
    const reported: boolean[] = [];
    t.mock.method(files.background, 'syncDirectory', async (path: string) => {
      reported.push(receiver.received.has(PLACE.index));
      files.syncDirectory(path);
    });
    const bytes = await streamOf(state);
    await Promise.all([receiver.save(bytes), receiver.save(bytes)]);
    assert.deepEqual(reported, [false, false, false]);
    assert.deepEqual(receiver.list(), ['1', '2', 'current']);
    assert.equal(receiver.received.has(PLACE.index), true);
  });

  it('two backends staged concurrently get separate directories', async (t) => {
    const { disks } = await member(await filledState(3));
    const create = disks.files.background.createDirectory.bind(undefined);
    t.mock.method(disks.files.background, 'createDirectory', (path: string) =>
      noPause().then(() => create(path)),
    );
    const both = await Promise.all([disks.stageBackend(KV), disks.stageBackend(KV)]);
    assert.deepEqual(
      both.map(({ directory }) => directory),
      [`${KV}/2`, `${KV}/3`],
    );
  });

  it('a snapshot that is being removed is no longer offered for installation', async (t) => {
    const state = await filledState(3);
    const { disks, received, save } = await member(state);
    await save(await streamOf(state));
    const offered: boolean[] = [];
    t.mock.method(disks.files.background, 'remove', async (path: string) => {
      offered.push(received.has(PLACE.index));
      disks.files.removeTree(path);
    });
    await received.removeThrough(PLACE.index);
    assert.deepEqual(offered, [false, false]);
  });

  it("IMAGE-I13: an install and a receive do not remove each other's directory", async () => {
    const state = await filledState(3);
    const receiver = await member(state);
    await receiver.save(await streamOf(state));
    const staged = await receiver.open();
    await receiver.received.removeThrough(Infinity);
    await receiver.disks.stageBackend(KV);
    await staged.adopt();
    await receiver.current.close();
    await staged.removePrevious(noPause);
    await receiver.received.removeThrough(Infinity);
    assert.deepEqual(receiver.list(), ['2', '3', 'current']);
  });
});
