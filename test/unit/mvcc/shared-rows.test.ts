import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Worker } from 'node:worker_threads';
import { utf8Bytes } from '../../../src/base/utf8.ts';
import {
  SHARED_ROW_BYTES_MAX,
  SharedRowsReader,
  SharedRowsWriter,
} from '../../../src/mvcc/shared-rows.ts';
import { SeededRandom } from '../../sim/seeded-random.ts';
import { moduleUrl } from '../../support/project.ts';

const KEY = utf8Bytes('k');

/** Endlessly writes rows whose length and bytes are derived from their revision. */
const WRITER = `
  const { parentPort, workerData } = require('node:worker_threads');
  import(workerData).then(({ SharedRowsWriter }) => {
    const writer = new SharedRowsWriter(4096, { monotonicMs: () => 0 });
    writer.reset(0);
    parentPort.postMessage(writer.memory);
    for (let revision = 1; ; revision++) {
      writer.set(Uint8Array.of(107), new Uint8Array(1 + (revision % 900)).fill(revision));
      writer.commit(revision);
    }
  });`;

describe('shared rows', () => {
  it('MVCC-I9: evictions, hash collisions, resets -> the newest row or none, never an older one', () => {
    const random = new SeededRandom(1);
    const writer = new SharedRowsWriter(8192, { monotonicMs: () => 0 });
    const reader = new SharedRowsReader(writer.memory);
    // Only the last 256 bytes of a key are hashed.
    const keys = Array.from({ length: 40 }, (_, at) =>
      utf8Bytes(`${at}${'x'.repeat(at < 5 ? 256 : 0)}`),
    );
    const model = new Map<Uint8Array, Uint8Array>();
    let hits = 0;
    for (let revision = 0; revision < 20_000; revision++) {
      if (revision % 1000 === 0) {
        writer.reset(revision);
        model.clear();
      }
      const [written, read] = [random.pick(keys), random.pick(keys)];
      const row = new Uint8Array(random.pick([0, 3, 100, 900, 3000])).fill(revision);
      if (revision % 3 === 0) writer.update(written, row);
      else writer.set(written, row);
      assert.equal(reader.read(read), undefined, 'nothing is read in the middle of a revision');
      writer.commit(revision);
      model.set(written, row);
      const found = reader.read(read);
      if (found === undefined) continue;
      assert.deepEqual([found, reader.revision], [model.get(read), revision]);
      hits++;
    }
    assert.ok(hits > 5000 && hits < 15_000, `${hits}`);
  });

  it('rare misses -> the ring stays at 4 MiB; frequent misses -> it grows to its size; no row is ever wrong', () => {
    const MIB = 1 << 20;
    let [nowMs, revision] = [0, 0];
    const writer = new SharedRowsWriter(16 * MIB, { monotonicMs: () => nowMs });
    const reader = new SharedRowsReader(writer.memory);
    writer.reset(0);
    const rowOf = (id: number) => new Uint8Array(7000 + (id % 2000)).fill(1 + (id % 255));
    for (const [intervalMs, mib] of [
      [10, 4],
      [1, 16],
    ] as const) {
      for (let count = 0; count < 5000; count++) {
        nowMs += intervalMs;
        writer.set(utf8Bytes(`${++revision}`), rowOf(revision));
        writer.commit(revision);
      }
      let readableBytes = 0;
      for (let id = 1; id <= revision; id++) {
        const row = reader.read(utf8Bytes(`${id}`));
        if (row === undefined) continue;
        assert.deepEqual(row, rowOf(id));
        readableBytes += row.length;
      }
      assert.equal(Math.round(readableBytes / MIB), mib);
      const writtenWords = new Int32Array(writer.memory.ring).findLastIndex((word) => word !== 0);
      assert.equal(Math.ceil((4 * writtenWords) / MIB), mib);
    }
  });

  it('a row beyond SHARED_ROW_BYTES_MAX -> the key is not shared any more', () => {
    const writer = new SharedRowsWriter(1 << 20, { monotonicMs: () => 0 });
    writer.reset(1);
    const lengths = [SHARED_ROW_BYTES_MAX - 1, SHARED_ROW_BYTES_MAX].map((length) => {
      writer.set(KEY, new Uint8Array(length));
      writer.commit(2);
      return new SharedRowsReader(writer.memory).read(KEY)?.length;
    });
    assert.deepEqual(lengths, [SHARED_ROW_BYTES_MAX - 1, undefined]);
  });

  it('MVCC-I9: a reader never sees a torn row while another thread writes continuously', async (t) => {
    const workerData = moduleUrl('src/mvcc/shared-rows').href;
    const worker = new Worker(WRITER, { eval: true, workerData });
    t.after(() => worker.terminate());
    const reader = new SharedRowsReader(
      await new Promise((resolve) => worker.once('message', resolve)),
    );
    for (let rows = 0; rows < 50_000;) {
      const row = reader.read(KEY);
      if (row === undefined) continue;
      const { revision } = reader;
      assert.deepEqual(
        [row.length, row[0], row.at(-1)],
        [1 + (revision % 900), revision % 256, revision % 256],
      );
      rows++;
    }
  });
});
