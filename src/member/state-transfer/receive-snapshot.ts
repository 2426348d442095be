/** Receives a bbolt snapshot from another member. It is either verified and durable, or deleted. */
import type { SnapshotMetadata } from '../../pb/index.ts';
import { inChunks } from './chunks.ts';
import type { CreateFile } from './ports.ts';
import type { ReceivedSnapshots } from './received-snapshots.ts';
import { receivedMetadata } from './snapshot-facts.ts';

/** Each append costs two handoffs to libuv's pool, and a socket delivers at most 64 KiB at a time. */
const APPEND_BYTES = 1024 * 1024;
/** Disk space of imported rows, as a multiple of their keys and values. */
const IMPORT_OVERHEAD = 1.125;

export interface ReceiveSnapshotPorts {
  readonly received: ReceivedSnapshots;
  readonly createFile: CreateFile;
  /** Rejects with FILE_NO_SPACE unless `bytes` more bytes fit on the disk of `path`. */
  readonly checkSpace?: ((path: string, bytes: number) => Promise<void>) | undefined;
  readonly yieldTurn: () => Promise<void>;
}

/**
 * Saves the snapshot in `body` durably; `claimed` is the metadata of its MsgSnap. On failure the
 * file is deleted, and this rejects with the error of `body`, FileError, BboltError for a corrupt
 * file, or SnapshotError if the file does not match `claimed`.
 */
export async function receiveSnapshot(
  claimed: SnapshotMetadata,
  body: AsyncIterable<Uint8Array>,
  ports: ReceiveSnapshotPorts,
): Promise<void> {
  const { received } = ports;
  const temporary = received.newTemporary();
  try {
    await write(temporary, body, ports);
    await check(temporary, claimed, ports);
    await received.keep(temporary, claimed.index);
  } catch (error) {
    await received.discardTemporary(temporary);
    throw error;
  }
}

async function write(
  path: string,
  body: AsyncIterable<Uint8Array>,
  { createFile }: ReceiveSnapshotPorts,
): Promise<void> {
  const file = await createFile(path);
  try {
    const buffer = new Uint8Array(APPEND_BYTES);
    for await (const chunk of inChunks(body, APPEND_BYTES, () => buffer)) await file.append(chunk);
    await file.sync();
  } finally {
    await file.close();
  }
}

async function check(
  path: string,
  claimed: SnapshotMetadata,
  { received, yieldTurn, checkSpace }: ReceiveSnapshotPorts,
): Promise<void> {
  const snapshot = await received.openFile(path);
  try {
    receivedMetadata(snapshot.facts, claimed);
    let rowBytes = await snapshot.checkStep();
    for (; rowBytes === undefined; rowBytes = await snapshot.checkStep()) await yieldTurn();
    // Once raft has accepted the snapshot, the member cannot continue without importing it.
    await checkSpace?.(path, rowBytes * IMPORT_OVERHEAD);
  } finally {
    await snapshot.close();
  }
}
