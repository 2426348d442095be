/** What the backend holds on disk, read without the member's code. */

import type { MemoryBackendDisk } from '../sim/memory-backend.ts';
import type { SimDisks } from '../sim/sim-disks.ts';
import { STATE_DIR } from './disk-paths.ts';
import { rowName } from './log-model.ts';

const BUCKET_KEY = '\x15';
const BUCKET_META = '\x19';

/** 0 without a state. */
export function consistentIndex(disks: SimDisks): number {
  return disks.hasBackend ? (metaNumber(disks.backend, 'consistent_index') ?? 0) : 0;
}

/** Floor of the last compaction whose rows are all removed. */
export function finishedCompaction(disks: SimDisks): number | undefined {
  return metaNumber(disks.backend, 'finishedCompactRev');
}

/** Names of the rows in bucket `key`, in order. */
export function keyRows({ backend, files, rowFiles }: SimDisks): string[] {
  const stored = [...backend.rows()]
    .filter(([key]) => key.startsWith(BUCKET_KEY))
    .sort(([a], [b]) => (a < b ? -1 : 1));
  const keys = stored.flatMap(([key, value]) =>
    rowFiles === undefined
      ? [Buffer.from(key.slice(1), 'latin1')]
      : keysInChunk(files, Buffer.from(value)),
  );
  return keys.map((bytes) => {
    const [revision, sub] = [numberAt(bytes, 0), numberAt(bytes, 9)];
    return rowName({ revision, sub, isDelete: bytes.length === 18 });
  });
}

/** A row is the length of its key (1 byte) and of its value (4 bytes), then both. */
function keysInChunk(files: SimDisks['files'], address: Buffer): Buffer[] {
  const file = Buffer.from(files.readFile(`${STATE_DIR}/1/${address.readUInt32LE(0)}.rows`));
  const start = address.readUInt32LE(4);
  const keys: Buffer[] = [];
  for (let at = start; at < start + address.readUInt32LE(8);) {
    const keyEnd = at + 5 + file.readUInt8(at);
    keys.push(file.subarray(at + 5, keyEnd));
    at = keyEnd + file.readUInt32LE(at + 1);
  }
  return keys;
}

function metaNumber(backend: MemoryBackendDisk, name: string): number | undefined {
  const row = backend.rows().get(`${BUCKET_META}${name}`);
  return row === undefined ? undefined : numberAt(row, 0);
}

function numberAt(bytes: Uint8Array, at: number): number {
  return Number(new DataView(bytes.buffer, bytes.byteOffset, bytes.length).getBigUint64(at));
}
