/** Takes snapshots as a client does, and verifies their digests. */
import { createHash } from 'node:crypto';
import { appendFileSync, closeSync, openSync } from 'node:fs';
import { equalBytes } from '../../src/base/bytes.ts';
import { MaintenanceService, SnapshotRequest, SnapshotResponse } from '../../src/pb/index.ts';
import { BenchError } from '../bench-error.ts';
import { ClientStream, type StreamListener } from '../http2/client-stream.ts';
import { ConnectionGroup, type Endpoint } from './connection-group.ts';
import { MAINTENANCE_MS_MAX } from './control-client.ts';
import { RequestSet } from './request-set.ts';

const { path } = MaintenanceService.methods.Snapshot;

export interface SnapshotsTaken {
  readonly snapshots: number;
  /** Bytes of all files. */
  readonly bytes: number;
  readonly seconds: number;
}

/** Takes snapshots until `msMin` have passed, at least one. Throws BENCH_ANSWER. */
export async function takeSnapshots(task: {
  readonly endpoint: Endpoint;
  readonly msMin: number;
}): Promise<SnapshotsTaken> {
  const startedAtMs = performance.now();
  let bytes = 0;
  for (let snapshots = 1; ; snapshots++) {
    bytes += await readSnapshot(task.endpoint);
    const ms = performance.now() - startedAtMs;
    if (ms >= task.msMin) return { snapshots, bytes, seconds: ms / 1000 };
  }
}

/** Writes a snapshot and its digest to `file`, as `etcdctl snapshot save` does. Returns its length. */
export async function saveSnapshot(task: {
  readonly endpoint: Endpoint;
  readonly file: string;
}): Promise<number> {
  const descriptor = openSync(task.file, 'wx');
  try {
    return await readSnapshot(task.endpoint, (blob) => appendFileSync(descriptor, blob));
  } finally {
    closeSync(descriptor);
  }
}

type OnBlob = (blob: Uint8Array) => void;

/** Returns the length of the file. Throws BENCH_ANSWER unless its digest is right. */
async function readSnapshot(endpoint: Endpoint, onBlob?: OnBlob): Promise<number> {
  const group = new ConnectionGroup([endpoint], 1, MAINTENANCE_MS_MAX);
  const reading = new Reading(onBlob);
  const stream = new ClientStream(reading);
  const kind = { path, writes: false, streaming: false, check: () => undefined };
  const body = SnapshotRequest.encode({});
  const requests = new RequestSet(1, () => ({ kind, body }));
  const message = { bytes: body, start: 0, end: 0 };
  requests.select(0, message);
  try {
    await group.run(
      (done) => {
        const connection = group.connection(0);
        reading.done = done;
        connection.begin(stream, path);
        connection.send(stream, message, true);
      },
      () => reading.bytes,
    );
    return reading.bytes;
  } finally {
    group.close();
  }
}

class Reading implements StreamListener {
  readonly #digest = createHash('sha256');
  readonly #onBlob: OnBlob | undefined;
  #isChecked = false;
  bytes = 0;
  done: () => void = () => undefined;

  constructor(onBlob: OnBlob | undefined) {
    this.#onBlob = onBlob;
  }

  onMessage(bytes: Uint8Array, start: number, end: number): void {
    const { blob, remainingBytes } = SnapshotResponse.decode(bytes.subarray(start, end));
    this.#onBlob?.(blob);
    if (this.#isEnd) {
      this.#check(blob);
      return;
    }
    this.#digest.update(blob);
    this.bytes += blob.length;
    this.#isEnd = remainingBytes === 0;
  }

  onEnd(): void {
    if (!this.#isChecked) throw new BenchError('BENCH_ANSWER', `${path}: ended without a digest`);
    this.done();
  }

  /** All of the file is there: what follows is its digest. */
  #isEnd = false;

  #check(digest: Uint8Array): void {
    if (this.#isChecked || !equalBytes(digest, this.#digest.digest())) {
      throw new BenchError('BENCH_ANSWER', `${path}: the digest is that of something else`);
    }
    this.#isChecked = true;
  }
}
