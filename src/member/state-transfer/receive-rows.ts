/** Receives a row stream from another member straight into a new backend. */
import { equalBytes } from '../../base/bytes.ts';
import { type Backend, Bucket } from '../../base/ports/backend.ts';
import type { SnapshotMetadata } from '../../pb/index.ts';
import { SnapshotImporter } from './import-snapshot.ts';
import type { StageState } from './ports.ts';
import type { ReceivedSnapshots } from './received-snapshots.ts';
import { RowStreamDecoder } from './row-stream.ts';
import { FACT_KEYS, readFacts, receivedMetadata } from './snapshot-facts.ts';

export interface ReceiveRowsPorts {
  readonly received: ReceivedSnapshots;
  readonly stage: StageState;
  /** Rejects with FILE_NO_SPACE unless `bytes` more bytes fit on the disk of `path`. */
  readonly checkSpace?: ((path: string, bytes: number) => Promise<void>) | undefined;
  readonly yieldTurn: () => Promise<void>;
}

/**
 * Imports the row stream in `body`; `claimed` is the metadata of its MsgSnap. On success the new
 * backend is durable and ready to be installed. On failure it is deleted, and this rejects with the
 * error of `body`, FileError, BackendError or SnapshotError.
 */
export async function receiveRows(
  claimed: SnapshotMetadata,
  body: AsyncIterable<Uint8Array>,
  { received, stage, checkSpace, yieldTurn }: ReceiveRowsPorts,
): Promise<void> {
  const staged = await stage();
  try {
    const beforeCommit = async (bytes: number): Promise<void> =>
      checkSpace?.(staged.directory, bytes);
    await importRows(claimed, body, { backend: staged.backend, beforeCommit, yieldTurn });
    if (await received.keepState(staged, claimed.index)) return;
  } catch (error) {
    await staged.discard();
    throw error;
  }
  await staged.discard();
}

async function importRows(
  claimed: SnapshotMetadata,
  body: AsyncIterable<Uint8Array>,
  ports: {
    readonly backend: Backend;
    readonly beforeCommit: (bytes: number) => Promise<void>;
    readonly yieldTurn: () => Promise<void>;
  },
): Promise<void> {
  const importer = new SnapshotImporter(ports.backend, ports.beforeCommit);
  const facts: (Uint8Array | undefined)[] = FACT_KEYS.map(() => undefined);
  const decoder = new RowStreamDecoder((bucket, key, value) => {
    const fact = bucket === Bucket.meta ? FACT_KEYS.findIndex((one) => equalBytes(one, key)) : -1;
    if (fact >= 0) facts[fact] = Uint8Array.from(value);
    importer.put(bucket, key, value);
  });
  for await (const chunk of body) {
    decoder.push(chunk);
    await importer.commitIfFull();
    await ports.yieldTurn();
  }
  decoder.end();
  await importer.finish(receivedMetadata(readFacts(facts), claimed));
}
