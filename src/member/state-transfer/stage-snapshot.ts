/**
 * Imports a received snapshot into a new backend, next to the current one. The caller decides when
 * to switch over; README.md lists the steps.
 */
import { Bucket } from '../../base/ports/backend.ts';
import { type BackendMeta, loadMeta } from '../../mvcc/index.ts';
import type { Snapshot, SnapshotMetadata } from '../../pb/index.ts';
import { importSnapshot } from './import-snapshot.ts';
import type { ReadyState, StageState } from './ports.ts';
import type { ReceivedSnapshots } from './received-snapshots.ts';
import { FACT_KEYS, readFacts, receivedMetadata } from './snapshot-facts.ts';
import { receivedMembership } from './snapshot-membership.ts';

export interface StageSnapshotPorts {
  readonly received: ReceivedSnapshots;
  readonly stage: StageState;
  readonly yieldTurn: () => Promise<void>;
}

export interface StagedSnapshot extends ReadyState {
  /** The index, term and ConfState of the snapshot's last entry. Raft resumes after it. */
  readonly place: SnapshotMetadata;
  readonly meta: BackendMeta;
}

/**
 * Opens or imports the received snapshot that `sent` announced. Rejects with BboltError,
 * SnapshotError, ServerError, MembershipError, BackendError or FileError; a partial import is then deleted, and the received
 * snapshot kept.
 */
export async function stageSnapshot(
  sent: Snapshot,
  { received, stage, yieldTurn }: StageSnapshotPorts,
): Promise<StagedSnapshot> {
  const claimed = sent.metadata;
  const snapshot = await received.openToInstall(claimed.index);
  if ('backend' in snapshot) return loadKept(claimed, snapshot);
  try {
    const place = receivedMetadata(snapshot.facts, claimed);
    const membership = receivedMembership(await snapshot.membership(), sent);
    const staged = await stage();
    try {
      await importSnapshot(snapshot.rows, place, {
        backend: staged.backend,
        yieldTurn,
        membership,
      });
      return { ...staged, place, meta: await loadMeta(staged.backend) };
    } catch (error) {
      await staged.discard();
      throw error;
    }
  } finally {
    await snapshot.close();
  }
}

async function loadKept(claimed: SnapshotMetadata, kept: ReadyState): Promise<StagedSnapshot> {
  try {
    const facts = readFacts(await kept.backend.getMany(Bucket.meta, FACT_KEYS));
    return { ...kept, place: receivedMetadata(facts, claimed), meta: await loadMeta(kept.backend) };
  } catch (error) {
    await kept.backend.close();
    throw error;
  }
}
