/**
 * The backend without a member: it is created, written, and replaced by imported ones. No WAL and no
 * leader can make up for a loss here, so whatever a call has reported as durable must survive.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { latin1 } from '../../src/base/bytes.ts';
import { CodedError } from '../../src/base/coded-error.ts';
import { type Backend, Bucket } from '../../src/base/ports/backend.ts';
import { utf8Bytes } from '../../src/base/utf8.ts';
import { SnapshotImporter } from '../../src/member/state-transfer/import-snapshot.ts';
import type { ReadyState, StagedState } from '../../src/member/state-transfer/ports.ts';
import { revisionKey } from '../../src/mvcc/index.ts';
import { SnapshotMetadata } from '../../src/pb/index.ts';
import { PowerLossError } from '../sim/memory-file-system.ts';
import { SeededRandom } from '../sim/seeded-random.ts';
import { SimDisks, type SimStates } from '../sim/sim-disks.ts';
import { AMPLE_SPACE } from '../sim/sim-row-files.ts';
import { SimScheduler } from '../sim/sim-scheduler.ts';
import { endings } from './crash-points.ts';
import { attempt } from './rerun.ts';

const KV = '/kv';
const NAME_KEY = utf8Bytes('name');
/** Two rows fill a row file. */
const VALUE_BYTES = 1600;
/** The rows of each snapshot, by its index. Without rows, no row file syncs the directory. */
const SNAPSHOTS = new Map([
  [10, 3],
  [20, 0],
  [30, 0],
]);

interface Content {
  /** The index of the snapshot that the backend began with; 0 for the first backend. */
  readonly index: number;
  readonly rows: number;
}

/** One process, and what it has been promised. */
class BackendUser {
  /** The next start must find one of these. */
  allowed: readonly Content[];
  /** The snapshot that it must find, kept or installed. */
  kept: number | undefined;
  readonly disks: SimDisks;
  readonly #random = new SeededRandom(1);
  readonly #time = new SimScheduler(this.#random);
  readonly #states: SimStates;
  #outcome: Error | 'done' | undefined;

  constructor(disks: SimDisks, previous?: BackendUser) {
    this.disks = disks;
    this.allowed = previous?.allowed ?? [{ index: 0, rows: 0 }];
    this.kept = previous?.kept;
    const onPowerLoss = (): void => {
      this.#outcome = new PowerLossError();
    };
    this.#states = disks.statesOf({ time: this.#time, random: this.#random, onPowerLoss });
  }

  /** Returns the error that has ended the script. */
  runScript(): Promise<Error | undefined> {
    return this.#run(async () => {
      const first = await this.#states.openBackend(KV);
      for (let i = 0; i < 3; i++) await this.#commit(first);
      const kept = this.#states.keptStates(KV);
      await (await this.#import(10)).keep(10);
      this.kept = 10;
      const second = await this.#switch(first, await kept.open(10));
      await this.#commit(second);
      await (await this.#import(20)).keep(20);
      this.kept = 20;
      await this.#commit(second);
      this.kept = undefined;
      await kept.removeThrough(20);
      const third = await this.#switch(second, await this.#import(30));
      await this.#commit(third);
      await third.close();
    });
  }

  /** Checks the promises, and commits once. What it has found is promised from then on. */
  async restart(): Promise<void> {
    const error = await this.#run(async () => {
      const backend = await this.#states.openBackend(KV);
      const found = await contentOf(backend);
      const isAllowed = this.allowed.some(
        ({ index, rows }) => index === found.index && rows === found.rows,
      );
      assert.ok(isAllowed, `found ${JSON.stringify(found)}, not ${JSON.stringify(this.allowed)}`);
      const kept = this.#states.keptStates(KV);
      if (this.kept !== undefined)
        assert.ok(
          found.index === this.kept || (await kept.has(this.kept)),
          'a kept snapshot is lost',
        );
      for (const [index, rows] of SNAPSHOTS) {
        if (!(await kept.has(index))) continue;
        assert.deepEqual(await contentOf((await kept.open(index)).backend), { index, rows });
        this.kept = index;
      }
      await this.#commit(backend);
    });
    if (error !== undefined) throw error;
  }

  async #run(work: () => Promise<void>): Promise<Error | undefined> {
    const end = (outcome: Error | 'done'): void => {
      this.#outcome ??= outcome;
    };
    work().then(() => end('done'), end);
    while (this.#outcome === undefined) {
      assert.ok(this.#time.monotonicMs() < 60_000, 'the backend hangs');
      await this.#time.step();
    }
    return this.#outcome === 'done' ? undefined : this.#outcome;
  }

  async #change(next: Content, change: () => Promise<void>): Promise<void> {
    this.allowed = [...this.allowed, next];
    await change();
    this.allowed = [next];
  }

  async #commit(backend: Backend): Promise<void> {
    const { index, rows } = await contentOf(backend);
    const batch = backend.batch();
    batch.put(Bucket.key, ...rowOf(index, rows));
    await this.#change({ index, rows: rows + 1 }, () => batch.commit());
  }

  /** With a batch for each row, so that syncs overlap appends. */
  async #import(index: number): Promise<StagedState> {
    const staged = await this.#states.stageBackend(KV);
    const importer = new SnapshotImporter(staged.backend);
    importer.put(Bucket.cluster, NAME_KEY, utf8Bytes(`${index}`));
    for (let row = 0; row < (SNAPSHOTS.get(index) ?? 0); row++) {
      importer.put(Bucket.key, ...rowOf(index, row));
      await importer.buffer.flush();
    }
    await importer.finish(SnapshotMetadata.create({ index, term: 1 }));
    return staged;
  }

  async #switch(previous: Backend, next: ReadyState): Promise<Backend> {
    await this.#change(await contentOf(next.backend), () => next.adopt());
    await previous.close();
    await next.removePrevious(async () => undefined);
    return next.backend;
  }
}

function rowOf(index: number, row: number): [Uint8Array, Uint8Array] {
  return [revisionKey(row + 2, 0), new Uint8Array(VALUE_BYTES).fill(index + row + 1)];
}

/** Also checks each row's bytes. */
async function contentOf(backend: Backend): Promise<Content> {
  const index = Number(latin1(backend.getSync(Bucket.cluster, NAME_KEY) ?? utf8Bytes('0')));
  const cursor = backend.scan({ bucket: Bucket.key });
  let rows = 0;
  for (let some = await cursor.next(100); some.length > 0; some = await cursor.next(100)) {
    for (const { key, value } of some) assert.deepEqual([key, value], rowOf(index, rows++));
  }
  await cursor.close();
  return { index, rows };
}

function newUser(): BackendUser {
  return new BackendUser(new SimDisks(undefined, AMPLE_SPACE));
}

async function allCalls(): Promise<readonly string[]> {
  const user = newUser();
  assert.ifError(await user.runScript());
  return user.disks.files.trace;
}

async function assertSurvivesPowerLosses(user: BackendUser, point: number): Promise<void> {
  for (const [, ending] of endings(point)) {
    if (ending !== 'kill') await new BackendUser(user.disks.afterPowerLoss(ending), user).restart();
  }
}

describe('BACKEND-I5: commits, imports and switches of the backend', () => {
  it('nothing durable is lost on a power loss at any disk call, or after a kill and a restart', async (t) => {
    const calls = await allCalls();
    for (const [point, call] of [...calls, 'none'].entries()) {
      await attempt(t, { point, call }, async () => {
        const user = newUser();
        user.disks.files.losePowerAfter(point);
        assert.equal((await user.runScript()) instanceof PowerLossError, point < calls.length);
        await assertSurvivesPowerLosses(user, point);
        const restarted = new BackendUser(user.disks.afterProcessDeath(), user);
        await restarted.restart();
        await assertSurvivesPowerLosses(restarted, point);
      });
    }
    t.diagnostic(`${calls.length + 1} crash points`);
  });

  it('ENOSPC or EIO at any call -> reported unless it is on a key file, and nothing durable is lost', async (t) => {
    for (const [point, call] of (await allCalls()).entries()) {
      for (const code of ['FILE_NO_SPACE', 'FILE_IO'] as const) {
        await attempt(t, { point, call, code }, async () => {
          const user = newUser();
          user.disks.files.failCall(point + 1, code);
          const error = await user.runScript();
          if (/^(open|write) .*\.keys$/.test(call)) assert.ifError(error);
          else assert.ok(error instanceof CodedError, 'the failure is reported');
          await assertSurvivesPowerLosses(user, point);
        });
      }
    }
  });
});
