/**
 * The packed backend against the one in memory: rows added in order, as history is, changes of any
 * others, views, space given back, and restarts, in any order. Both show the same at any time.
 */
import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { writeU64Be } from '../../../src/base/bytes.ts';
import {
  type Backend,
  type BackendBatch,
  type BackendRow,
  type BackendView,
  Bucket,
  type ScanOptions,
} from '../../../src/base/ports/backend.ts';
import { PackedBackend } from '../../../src/server/disk-backend/rows/packed-backend.ts';
import { MemoryBackend } from '../../sim/memory-backend.ts';

const bucket = Bucket.key;
const place = fc.nat(2000);

const command = fc.oneof(
  {
    weight: 6,
    arbitrary: fc.record({ kind: fc.constant('add'), rows: fc.nat(200), bytes: fc.nat(900) }),
  },
  {
    weight: 3,
    arbitrary: fc.record({
      kind: fc.constant('remove'),
      places: fc.array(place, { maxLength: 300 }),
    }),
  },
  {
    weight: 1,
    arbitrary: fc.record({ kind: fc.constant('put'), places: fc.array(place, { maxLength: 20 }) }),
  },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('large') }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant('pin') }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant('space') }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant('quota'), bytes: fc.nat(1_000_000) }) },
  {
    weight: 1,
    arbitrary: fc.record({ kind: fc.constant('compact'), places: fc.tuple(place, place) }),
  },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('restart') }) },
);

interface Command {
  readonly kind: string;
  readonly rows?: number;
  readonly bytes?: number;
  readonly places?: readonly number[];
}

interface Pinned {
  readonly packed: BackendView;
  readonly model: BackendView;
}

/** With little free space, removals split chunks instead of copying them. */
class Disk {
  isTight = true;
  readonly options = {
    unsafeNoFsync: true,
    rowFileBytes: 60_000,
    freeBytes: () => (this.isTight ? 64 * 2 ** 20 : Infinity),
  };
}

class Run {
  readonly #folder: string;
  #packed: PackedBackend;
  readonly #model: MemoryBackend;
  readonly #pins: Pinned[] = [];
  readonly #disk: Disk;
  #added = 0;

  constructor(folder: string, packed: PackedBackend, model: MemoryBackend, disk: Disk) {
    this.#disk = disk;
    this.#folder = folder;
    this.#packed = packed;
    this.#model = model;
  }

  async step({ kind, rows = 0, bytes = 0, places = [] }: Command): Promise<void> {
    if (kind === 'add') {
      await this.#write((batch) => {
        for (let row = 0; row < rows; row++) batch.put(bucket, this.#next(), valueOf(row, bytes));
      });
    }
    if (kind === 'large') {
      await this.#write((batch) => batch.put(bucket, this.#next(), valueOf(1, 1_500_000)));
    }
    if (kind === 'remove') {
      await this.#write((batch) => {
        for (const each of places) batch.remove(bucket, keyOf(each));
      });
    }
    if (kind === 'put') {
      // Also between rows, below them and twice.
      await this.#write((batch) => {
        for (const each of places) batch.put(bucket, keyOf(each + 0.5), valueOf(each, 50));
      });
    }
    if (kind === 'pin') this.#pins.push({ packed: this.#packed.view(), model: this.#model.view() });
    if (kind === 'compact') {
      const [from, to] = places.map((each) => ({ bucket, key: keyOf(each) }));
      await this.#packed.compact({ from, to });
    }
    if (kind === 'space') this.#disk.isTight = !this.#disk.isTight;
    if (kind === 'quota') this.#packed.setQuota({ bytes });
    if (kind === 'restart') await this.#restart();
  }

  async check(): Promise<void> {
    this.#packed.checkInvariants();
    await this.#compare({ bucket });
    await this.#compare({ bucket, reverse: true });
    const middle = keyOf(this.#added / 2);
    await this.#compare({ bucket, from: middle });
    await this.#compare({ bucket, to: middle, reverse: true });
    for (const pin of this.#pins) await this.#compare({ bucket }, pin);
  }

  async end(): Promise<void> {
    await this.#unpin();
    await this.#packed.close();
  }

  #next(): Uint8Array {
    this.#added++;
    return keyOf(this.#added);
  }

  async #write(fill: (batch: BackendBatch) => void): Promise<void> {
    const added = this.#added;
    for (const backend of [this.#model, this.#packed]) {
      this.#added = added;
      const batch = backend.batch();
      fill(batch);
      await batch.commit();
    }
  }

  async #restart(): Promise<void> {
    await this.end();
    this.#packed = await PackedBackend.open(this.#folder, 'existing', this.#disk.options);
  }

  async #unpin(): Promise<void> {
    for (const { packed, model } of this.#pins.splice(0)) {
      await packed.close();
      await model.close();
    }
  }

  async #compare(options: ScanOptions, pin?: Pinned): Promise<void> {
    const expected = await rowsOf(this.#model, withView(options, pin?.model));
    const found = await rowsOf(this.#packed, withView(options, pin?.packed));
    assert.deepEqual(found.map(summary), expected.map(summary));
    // Some that were removed are among them.
    const keys = Array.from({ length: 40 }, (_, at) => keyOf((at * this.#added) / 40));
    const values = await this.#model.getMany(bucket, keys);
    assert.deepEqual(await this.#packed.getMany(bucket, keys), values);
  }
}

/** Halves lie between whole ones. */
function keyOf(place: number): Uint8Array {
  const key = new Uint8Array(8);
  writeU64Be(key, 0, Math.floor(2 * place));
  return key;
}

function valueOf(seed: number, bytes: number): Uint8Array {
  return new Uint8Array(bytes).fill(seed);
}

function summary({ key, value }: BackendRow): string {
  return `${key.join()}=${value.length}*${value[0]}`;
}

function withView(options: ScanOptions, view: BackendView | undefined): ScanOptions {
  return view === undefined ? options : { ...options, view };
}

async function rowsOf(backend: Backend, options: ScanOptions): Promise<BackendRow[]> {
  const cursor = backend.scan(options);
  const all: BackendRow[] = [];
  for (let rows = await cursor.next(70); rows.length > 0; rows = await cursor.next(70)) {
    all.push(...rows);
  }
  await cursor.close();
  return all;
}

test('ROWS-I1: any sequence of operations matches the in-memory backend', async () => {
  const commands = fc.array(command, { minLength: 1, maxLength: 25 });
  await fc.assert(
    fc.property(commands, async (steps) => {
      const folder = await mkdtemp(join(tmpdir(), 'etcd-ts-packed-'));
      const disk = new Disk();
      const packed = await PackedBackend.open(folder, 'create', disk.options);
      const run = new Run(folder, packed, await MemoryBackend.open(), disk);
      try {
        for (const step of steps) await run.step(step);
        await run.check();
      } finally {
        await run.end();
        await rm(folder, { recursive: true, force: true });
      }
    }),
    { numRuns: 60 },
  );
});
