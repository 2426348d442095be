/** Takes a database in as a member does that of its leader, down to the state in memory. */

import { receiveSnapshot } from '../../../src/member/state-transfer/receive-snapshot.ts';
import { ReceivedSnapshots } from '../../../src/member/state-transfer/received-snapshots.ts';
import { stageSnapshot } from '../../../src/member/state-transfer/stage-snapshot.ts';
import type { SnapshotMetadata } from '../../../src/pb/index.ts';
import { MemoryFileSystem } from '../../sim/memory-file-system.ts';
import { SimDisks } from '../../sim/sim-disks.ts';
import { inParts, memoryGrowingFiles, noPause } from '../../support/server/snapshots.ts';
import { NO_KEPT_STATES } from '../../support/server/start-ports.ts';
import { type DataFiles, databaseOf } from './data-files.ts';
import { expect, refusalOf } from './file-finding.ts';
import { useState } from './use-state.ts';

const SNAP = '/data/member/snap';
const KV = '/data/member/kv';
const PART_BYTES = 32_768;

/** Takes in the snapshot as that of a snapshot at `claimed`; the outcome, or FileFinding. */
export async function takeInSnapshot(files: DataFiles, claimed: SnapshotMetadata): Promise<string> {
  const disks = new SimDisks(new MemoryFileSystem());
  disks.files.makeDirectory(SNAP);
  await (await disks.openBackend(KV)).close();
  const received = new ReceivedSnapshots(SNAP, disks.files, NO_KEPT_STATES);
  try {
    await receiveSnapshot(claimed, inParts(databaseOf(files), PART_BYTES), {
      received,
      createFile: memoryGrowingFiles(disks.files),
      yieldTurn: noPause,
    });
  } catch (error) {
    expect(disks.files.list(SNAP).length === 0, 'something is left of a refused snapshot');
    return refusalOf(error);
  }
  try {
    const stage = () => disks.stageBackend(KV);
    await useState(
      await stageSnapshot(
        { metadata: claimed, data: undefined },
        { received, stage, yieldTurn: noPause },
      ),
    );
    return 'accepted';
  } catch (error) {
    return refusalOf(error);
  }
}
