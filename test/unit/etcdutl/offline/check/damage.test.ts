/**
 * Uses member startup as the oracle: any corruption that makes a start fail must also fail the
 * check. The converse is not required, since the check reads more.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { fromLatin1 } from '../../../../../src/base/bytes.ts';
import type { Bucket } from '../../../../../src/base/ports/backend.ts';
import { checkDataDir } from '../../../../../src/etcdutl/offline/check/check-data-dir.ts';
import { OfflineError } from '../../../../../src/etcdutl/offline/errors.ts';
import { migrateOwn } from '../../../../../src/etcdutl/offline/export/migrate-own.ts';
import { SEGMENT_BYTES } from '../../../../sim/member-process.ts';
import { SeededRandom } from '../../../../sim/seeded-random.ts';
import type { SimDisks } from '../../../../sim/sim-disks.ts';
import { SimMember } from '../../../../sim/sim-member.ts';
import { RecordingLogger } from '../../../../support/fakes/recording-logger.ts';
import { damaged } from '../../../../support/faults/damage.ts';
import { busyMember, PATHS, stoppedPorts } from '../../../../support/server/stopped-members.ts';

const noWait = (): Promise<void> => Promise.resolve();

async function passesCheck(disks: SimDisks): Promise<boolean> {
  const ports = {
    ...stoppedPorts(disks),
    yieldTurn: noWait,
    logger: new RecordingLogger(),
    onProgress: () => undefined,
  };
  try {
    return (await checkDataDir(PATHS, ports)).findings.count === 0;
  } catch (error) {
    assert.ok(error instanceof OfflineError, String(error));
    return false;
  }
}

async function starts(disks: SimDisks): Promise<boolean> {
  const sim = new SimMember(9, {}, disks.afterProcessDeath());
  try {
    await sim.start();
    return true;
  } catch (error) {
    assert.ok(!(error instanceof assert.AssertionError), String(error));
    return false;
  }
}

/** The paths of all WAL segments, .snap files and the database. */
function filesOf({ files }: SimDisks): string[] {
  return [PATHS.wal, PATHS.snapshots].flatMap((directory) =>
    files.list(directory).map((name) => `${directory}/${name}`),
  );
}

function rewrite({ files }: SimDisks, path: string, bytes: Uint8Array): void {
  const file = files.open(path, 'write');
  file.truncate(0);
  file.write(bytes, 0);
  file.close();
}

/** Corrupts the written part of a random file, ignoring a segment's trailing zeros. */
function corruptFile(disks: SimDisks, random: SeededRandom): string {
  const paths = filesOf(disks);
  const path = paths[random.below(paths.length)] as string;
  const bytes = disks.files.readFile(path);
  const length = bytes.findLastIndex((byte) => byte !== 0) + 1;
  const changed = damaged(bytes.subarray(0, length), random);
  const whole = new Uint8Array(Math.max(changed.length, random.below(2) * bytes.length));
  whole.set(changed);
  rewrite(disks, path, whole);
  return path;
}

/** Corrupts or removes one backend row, or drops a write batch. */
async function corruptBackend(disks: SimDisks, random: SeededRandom): Promise<string> {
  const disk = disks.backend;
  if (random.below(4) === 0) {
    const index = random.below(disk.batches.length);
    disk.dropBatch(index);
    return `batch ${index}`;
  }
  const rows = [...disk.rows()];
  const [row, value] = rows[random.below(rows.length)] as [string, Uint8Array];
  const backend = await disks.openFolder(`${PATHS.kv}/1`, 'existing');
  const batch = backend.batch();
  const [bucket, key] = [row.charCodeAt(0) as Bucket, fromLatin1(row.slice(1))];
  if (random.below(3) === 0) batch.remove(bucket, key);
  else batch.put(bucket, key, damaged(value, random));
  await batch.commit();
  await backend.close();
  return `row ${JSON.stringify(row)}`;
}

/** Multiplies the number of corruptions. Set `TIMES=10` for a longer manual run. */
const TIMES = Number(process.env['TIMES'] ?? 1);

type Corrupt = (disks: SimDisks, random: SeededRandom) => string | Promise<string>;

async function compareWithStart(
  intact: SimDisks,
  corrupt: Corrupt,
  seeds: number,
): Promise<string> {
  let [failedStarts, failedChecks] = [0, 0];
  for (let seed = 1; seed <= seeds; seed++) {
    const disks = intact.afterProcessDeath();
    const what = await corrupt(disks, new SeededRandom(seed));
    const hasStarted = await starts(disks);
    const hasPassed = await passesCheck(disks);
    assert.ok(hasStarted || !hasPassed, `seed ${seed}: ${what} fails the start but not the check`);
    if (!hasStarted) failedStarts++;
    if (!hasPassed) failedChecks++;
  }
  assert.ok(failedStarts > seeds / 10, `only ${failedStarts} of ${seeds} starts failed`);
  return `of ${seeds} corruptions, ${failedStarts} failed the start and ${failedChecks} the check`;
}

async function killedMemberDisks(): Promise<SimDisks> {
  const sim = await busyMember(8);
  sim.crash('kill');
  return sim.disks;
}

describe('check of corrupt data', () => {
  it('CHECK-I2: detects all WAL and .snap corruption that prevents a start', async (t) => {
    t.diagnostic(await compareWithStart(await killedMemberDisks(), corruptFile, 60 * TIMES));
  });

  it('CHECK-I2: detects all backend row corruption that prevents a start', async (t) => {
    t.diagnostic(await compareWithStart(await killedMemberDisks(), corruptBackend, 80 * TIMES));
  });

  it('CHECK-I2: detects all corruption of an etcd directory that prevents a start', async (t) => {
    const disks = await killedMemberDisks();
    const target = { major: 3, minor: 6 };
    await migrateOwn(
      { paths: PATHS, target, force: false, segmentBytes: SEGMENT_BYTES },
      { ...stoppedPorts(disks), logger: new RecordingLogger(), yieldTurn: noWait },
    );
    t.diagnostic(await compareWithStart(disks, corruptFile, 60 * TIMES));
  });
});
