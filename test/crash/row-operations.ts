/** The rows of the matrix in which the member stores its history in row files. */
import assert from 'node:assert/strict';
import { isBackendFailure } from '../../src/base/ports/backend.ts';
import { AMPLE_SPACE, LITTLE_SPACE } from '../sim/sim-row-files.ts';
import { contentOf, open } from '../support/core/bbolt/bbolt-files.ts';
import { finishedCompaction } from './backend-rows.ts';
import { SNAP_DIR, STATE_DIR } from './disk-paths.ts';
import {
  FLUSH_MS,
  NO_SNAPSHOTS,
  OPERATIONS,
  type Operation,
  startAndWrite,
  started,
  writeOneByOne,
} from './operations.ts';
import type { ScriptedClient } from './scripted-client.ts';

/** The other operations add nothing to what those below do to row files. */
const SHARED = /^(first start|stop)/;
const options = { snapshots: NO_SNAPSHOTS };
/** The revision after {@link writeChunks}. */
const LAST_REVISION = 31;
const EXPORT_INTERVAL_MS = 3000;

export const ROW_OPERATIONS: readonly Operation[] = [
  ...OPERATIONS.filter(({ name }) => SHARED.test(name)).map((operation) => ({
    ...operation,
    rowFiles: AMPLE_SPACE,
  })),
  {
    name: 'commit: into new row files, with key files',
    options,
    rowFiles: AMPLE_SPACE,
    arrange: started(),
    run: (client) => writeChunks(client, 3),
    didHappen: (client) => countCalls(client, /^write .*\.keys$/) >= 2,
  },
  {
    name: 'start: from key files',
    options,
    rowFiles: AMPLE_SPACE,
    before: started(writeChunks),
    run: startAndWrite,
    didHappen: ({ sim }) => sim.files.list(`${STATE_DIR}/1`).includes('2.keys'),
  },
  {
    name: 'compaction: rows are copied, and their files removed',
    options,
    rowFiles: AMPLE_SPACE,
    before: started(writeChunks),
    arrange: started(),
    run: compactAll,
    didHappen: (client) => countCalls(client, /^remove .*\.rows$/) >= 2,
  },
  {
    name: 'compaction: chunks are split in place',
    options,
    rowFiles: { ...LITTLE_SPACE, rowFileBytes: Infinity },
    before: started(writeChunks),
    arrange: started(),
    run: compactAll,
    didHappen: (client) =>
      finishedCompaction(client.sim.disks) === LAST_REVISION && countCalls(client, /\.rows$/) === 0,
  },
  {
    name: 'garbage collection: commits drain a row file',
    options,
    rowFiles: LITTLE_SPACE,
    before: started(writeChunks),
    arrange: started(),
    run: async (client) => {
      await compactAll(client);
      for (let i = 0; i < 3 && !client.hasFailed; i++) {
        client.put('later', `v${i}`);
        await client.settle();
        await client.pass(FLUSH_MS);
      }
    },
    didHappen: isDrainedInSteps,
  },
  {
    name: 'defragmentation: the last row file is drained',
    options,
    rowFiles: { ...LITTLE_SPACE, rowFileBytes: Infinity },
    before: started(writeChunks),
    arrange: started(compactAll),
    run: async (client) => {
      const { sim } = client;
      const failure = await sim.settled(
        sim.member.defragment().then(
          () => undefined,
          (error: Error) => error,
        ),
      );
      if (!isBackendFailure(failure)) {
        // The backend must have stayed usable.
        client.put('later', 'v');
        await client.settle();
        await client.pass(FLUSH_MS);
      }
      if (failure !== undefined) throw failure;
    },
    didHappen: isDrainedInSteps,
  },
  {
    name: 'export: member/snap/db is replaced',
    options: { ...options, writeDbIntervalMs: EXPORT_INTERVAL_MS },
    rowFiles: AMPLE_SPACE,
    arrange: started(async (client) => {
      await client.until(() => countExports(client) === 1);
      await writeOneByOne(client, 0);
    }),
    run: (client) => client.pass(EXPORT_INTERVAL_MS + FLUSH_MS),
    didHappen: (client) => countExports(client) === 2,
    checkRemains: ({ files }, client) => {
      const { key = {} } = contentOf(open(files.readFile(`${SNAP_DIR}/db`)));
      const expected = countExports(client) === 2 ? [12] : [0, 12];
      assert.ok(expected.includes(Object.keys(key).length), 'a reported export is durable');
    },
  },
];

/** Each commit has six rows, of which a compaction keeps two that are not adjacent. */
async function writeChunks(client: ScriptedClient, commits = 5): Promise<void> {
  for (let first = 0; first < 6 * commits && !client.hasFailed; first += 6) {
    for (let i = first; i < first + 6; i++)
      client.put(i % 3 === 0 ? `kept${i}` : 'hot', `${i}-`.padEnd(700, 'x'));
    await client.settle();
    await client.pass(FLUSH_MS);
  }
}

async function compactAll(client: ScriptedClient): Promise<void> {
  client.compact(LAST_REVISION);
  await client.settle();
  await client.until(() => finishedCompaction(client.sim.disks) === LAST_REVISION);
  await client.pass(FLUSH_MS);
}

function isDrainedInSteps(client: ScriptedClient): boolean {
  return [/^truncate .*\/1\.rows$/, /^remove .*\/1\.rows$/].every(
    (call) => countCalls(client, call) > 0,
  );
}

function countCalls({ sim }: ScriptedClient, pattern: RegExp): number {
  return sim.files.trace.filter((call) => pattern.test(call)).length;
}

function countExports({ sim }: ScriptedClient): number {
  return sim.logLines.filter(({ message }) => message === 'wrote the database file').length;
}
