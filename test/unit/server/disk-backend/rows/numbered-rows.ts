/** Writes and checks rows whose key and value follow from a number. */
import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { readU64Be, writeU64Be } from '../../../../../src/base/bytes.ts';
import { Bucket } from '../../../../../src/base/ports/backend.ts';
import type { PackedBackend } from '../../../../../src/server/disk-backend/rows/packed-backend.ts';

export const VALUE_BYTES = 300;

export async function temporaryDirectory(t: TestContext): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), 'etcd-ts-packed-'));
  t.after(() => rm(directory, { recursive: true, force: true }));
  return directory;
}

export function keyOf(number: number): Uint8Array {
  const key = new Uint8Array(8);
  writeU64Be(key, 0, number);
  return key;
}

/** Writes the rows [from, to) in one batch. */
export async function write(backend: PackedBackend, from: number, to: number): Promise<void> {
  const batch = backend.batch();
  const value = new Uint8Array(VALUE_BYTES);
  for (let number = from; number < to; number++) {
    batch.put(Bucket.key, keyOf(number), value.fill(number));
  }
  await batch.commit();
}

export async function remove(backend: PackedBackend, numbers: Iterable<number>): Promise<void> {
  const batch = backend.batch();
  for (const number of numbers) batch.remove(Bucket.key, keyOf(number));
  await batch.commit();
}

export async function numbersIn(backend: PackedBackend): Promise<number[]> {
  const cursor = backend.scan({ bucket: Bucket.key });
  const numbers: number[] = [];
  for (let rows = await cursor.next(1000); rows.length > 0; rows = await cursor.next(1000)) {
    for (const { key, value } of rows) {
      const number = readU64Be(key, 0);
      assert.deepEqual(value, new Uint8Array(VALUE_BYTES).fill(number));
      numbers.push(number);
    }
  }
  await cursor.close();
  return numbers;
}

export function upTo(count: number, isIn: (number: number) => boolean = () => true): number[] {
  return Array.from({ length: count }, (_, number) => number).filter(isIn);
}
