import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Entry } from '../../../src/pb/index.ts';
import { encodeBatch } from '../../../src/wal/batch.ts';
import { StoredLog } from '../../../src/wal/stored-log.ts';
import { WalError } from '../../../src/wal/wal-error.ts';
import type { MemoryFileSystem } from '../../sim/memory-file-system.ts';
import { SeededRandom } from '../../sim/seeded-random.ts';
import { type Item, itemsOf, RaftHistory, replay } from '../../support/raft-history.ts';
import {
  appendEach,
  entries,
  entry,
  executeStep,
  FIRST_SEGMENT,
  hardState,
  newLog,
  patch,
  WAL,
  walSnapshot,
} from '../../support/wal-fixture.ts';

function storedLog(files: MemoryFileSystem, blockBytes = 300, startCommit = 0): StoredLog {
  return new StoredLog({ files: files.background, directory: WAL, blockBytes, startCommit });
}

function scan(log: StoredLog, [index, term]: [number, number], after: number, countMax = Infinity) {
  let count = 0;
  const fits = (): boolean => ++count <= countMax;
  return log.scanTo({ index, term }, { after, fits, shouldContinue: () => true });
}

async function readAfter(log: StoredLog, index: number): Promise<Entry[]> {
  const found: Entry[] = [];
  while (index + found.length < log.lastIndex)
    found.push(...(await log.read(index + found.length + 1)));
  return found;
}

/** Entries 1 to 4 of term 1, 5 to 8 of term 2 that are overwritten, and 5 to 10 of term 3. */
function overwrittenLog() {
  const { files, writer } = newLog();
  writer.append([encodeBatch([...entries(1, 4), ...entries(5, 8, 2)], hardState(2, 4))]);
  writer.append([encodeBatch(entries(5, 10, 3), hardState(3, 10))]);
  return { files, committed: [...entries(1, 4), ...entries(5, 10, 3)] };
}

describe('WAL-I10 stored log', () => {
  it('random histories, read while they grow -> exactly the committed entries', async () => {
    let compared = 0;
    for (let seed = 1; seed <= 100; seed++) {
      const random = new SeededRandom(seed);
      const [{ files, writer }, history] = [newLog(), new RaftHistory(random)];
      const log = storedLog(files, random.pick([64, 200, 700, 5000]));
      const items: Item[] = [];
      for (let round = 0, after = 0; round < 4; round++) {
        for (let steps = 0; steps < 40; steps++) {
          const step = history.next();
          executeStep(writer, step);
          items.push(...itemsOf(step));
        }
        const { entries: all, hardState: state } = replay(items, 0);
        if (state.commit < after + 2) continue;
        after ||= 1 + random.below(state.commit - 1);
        assert.ok(await scan(log, [state.commit, all[state.commit - 1]?.term ?? 0], after));
        assert.equal(log.term(after), all[after - 1]?.term, `seed ${seed}`);
        assert.deepEqual(
          await readAfter(log, after),
          all.slice(after, state.commit),
          `seed ${seed}`,
        );
        assert.equal(log.term(state.commit + 1), undefined);
        compared += state.commit - after;
        after = state.commit;
      }
    }
    assert.ok(compared > 5000, `${compared} entries`);
  });

  it("entries before a leader's snapshot -> unknown, whether or not they reach its index", async () => {
    for (const last of [6, 8, 12]) {
      const { files, writer } = newLog();
      writer.append([encodeBatch([...entries(1, 4), ...entries(5, last, 2)], hardState(2, 4))]);
      writer.saveSnapshot(walSnapshot(8, 3));
      const atSnapshot = storedLog(files);
      assert.ok(await scan(atSnapshot, [8, 3], 2));
      assert.equal(atSnapshot.term(2), undefined);
      writer.append([encodeBatch(entries(9, 11, 3), hardState(3, 11))]);
      const log = storedLog(files);
      assert.ok(await scan(log, [11, 3], 2));
      assert.deepEqual(
        [2, 6, 8, 9].map((index) => log.term(index)),
        [undefined, undefined, undefined, 3],
      );
    }
  });

  it('--force-new-cluster has reused indexes and terms -> never a discarded entry, wherever segments and blocks end', async () => {
    for (let commit = 3; commit < 150; commit += 7) {
      for (const discarded of [1, 4, 150]) {
        const { files, writer } = newLog();
        appendEach(writer, 1, commit);
        for (const each of entries(commit + 1, commit + discarded))
          writer.append([encodeBatch([each])]);
        const forced = [1, 2].map((n) => entry(commit + n, 1, 'forced'));
        writer.append([encodeBatch(forced, hardState(1, commit + 2))]);
        const later = entries(commit + 3, commit + 6, 2);
        writer.append([encodeBatch(later, hardState(2, commit + 2))]);
        const all = [...entries(1, commit), ...forced, ...later];
        for (const blockBytes of [64, 5000]) {
          for (let after = commit - 1; after < commit + 5; after++) {
            const log = storedLog(files, blockBytes, commit + 2);
            for (const { index, term } of all.slice(after)) {
              assert.ok(await scan(log, [index, term], after));
              assert.deepEqual(await readAfter(log, after), all.slice(after, index));
            }
          }
        }
      }
    }
  });

  it('a conflicting follower -> whole terms are skipped', async () => {
    const log = storedLog(overwrittenLog().files);
    await scan(log, [10, 3], 1);
    assert.deepEqual([log.findConflictByTerm(8, 2), log.findConflictByTerm(8, 3)], [4, 8]);
  });

  it('the wanted entries do not fit -> the scan is abandoned; earlier ones do not count', async () => {
    const { files, writer } = newLog();
    appendEach(writer, 1, 50);
    assert.equal(await scan(storedLog(files), [50, 1], 44, 5), false);
    assert.equal(await scan(storedLog(files), [50, 1], 45, 5), true);
  });

  it('half a record after the anchor -> not read', async () => {
    const { files, writer } = newLog();
    writer.append([encodeBatch(entries(1, 5))]);
    patch(files, FIRST_SEGMENT, (bytes) => bytes.fill(0, Buffer.from(bytes).indexOf('value 5')));
    const log = storedLog(files, 5000);
    assert.ok(await scan(log, [4, 1], 1));
    assert.deepEqual(await readAfter(log, 1), entries(2, 4));
  });

  it('any flipped bit -> an error or no entries, never a wrong entry', async () => {
    const { files, committed } = overwrittenLog();
    const end = Buffer.from(files.readFile(FIRST_SEGMENT)).indexOf('value 10') + 8;
    let rejected = 0;
    for (let bit = 0; bit < 8 * end; bit++) {
      const flip = (): void =>
        patch(files, FIRST_SEGMENT, (bytes) =>
          bytes.with(bit >> 3, (bytes[bit >> 3] ?? 0) ^ (1 << (bit & 7))),
        );
      flip();
      try {
        const log = storedLog(files);
        await scan(log, [10, 3], 1);
        if (log.term(1) !== undefined)
          assert.deepEqual(await readAfter(log, 1), committed.slice(1), `bit ${bit}`);
      } catch (error) {
        if (!(error instanceof WalError)) throw error;
        rejected++;
      }
      flip();
    }
    assert.ok(rejected > 4 * end, `${rejected} of ${8 * end}`);
  });
});
