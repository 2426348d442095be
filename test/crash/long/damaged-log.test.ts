/**
 * Truncates a member's WAL at every byte of its last records, and flips every bit of them. The
 * member must recover the durable prefix, or fail to start with the location or the reason.
 */
import assert from 'node:assert/strict';
import { before, describe, it } from 'node:test';
import { consistentIndex } from '../backend-rows.ts';
import { segmentPaths } from '../disk-paths.ts';
import { ALL_LOST, type Remains } from '../lives.ts';
import { assertRecovers } from '../recovery.ts';
import { attempt } from '../rerun.ts';
import { type Frame, survivingLog } from '../surviving-log.ts';
import {
  assertRefused,
  damaged,
  lastSurvivingIndex,
  opening,
  replaceFile,
  withBitFlipped,
  wornDisks,
} from '../worn-disks.ts';

/** The location of a corrupt record, as the error message gives it. */
const DAMAGED_RECORD = /: in file '[0-9a-f]{16}-[0-9a-f]{16}\.wal' at position: \d+$/;
const BACKEND_AHEAD = /^the backend has applied entry \d+, but the WAL ends at entry \d+\. /;
/** The crc and metadata records, which are synced before a segment is renamed. */
const HEADER_RECORDS = 2;
/** Number of records at the end of the WAL whose bits are flipped. */
const FLIPPED_RECORDS = 6;
/**
 * Number of records at the end of the WAL that are truncated, in addition to the segment header.
 */
const CUT_RECORDS = 15;

/** How far the backend lags the WAL, in batches that never reached the disk. */
const BACKENDS = [
  { name: 'the backend has every entry', missing: 0 },
  { name: 'the backend is 6 batches behind', missing: 6 },
] as const;

let worn: Remains;
let path: string;
let content: Uint8Array;
/** The frames of the last segment. */
let frames: readonly Frame[];

before(async () => {
  worn = await wornDisks();
  const { files } = worn.disks;
  path = segmentPaths(files).at(-1) ?? '';
  content = files.readFile(path);
  frames = survivingLog(files).frames.filter((frame) => frame.path === path);
});

/**
 * A copy of `worn` with `bytes` as its last segment, and without its last `missing` backend
 * batches.
 */
function withLog(bytes: Uint8Array, missing: number): Remains {
  return damaged(worn, ({ files, backend }) => {
    replaceFile(files, path, bytes);
    backend.keepBatches(backend.batches.length - missing);
  });
}

function cutPoints(): number[] {
  const headerEnd = frames[HEADER_RECORDS]?.start ?? 0;
  const lastRecords = frames.at(-CUT_RECORDS)?.start ?? 0;
  const end = frames.at(-1)?.end ?? 0;
  const points = Array.from({ length: end + 1 }, (_, point) => point);
  return points.filter((point) => point < headerEnd || point >= lastRecords);
}

describe('the WAL truncated at every byte of its last records, and of its header', () => {
  for (const { name, missing } of BACKENDS) {
    it(`${name} -> the durable prefix, or rejected if the backend is ahead`, async (t) => {
      const found = { recovered: 0, ahead: 0, header: 0 };
      let recoveredFrom = -1;
      for (const point of cutPoints()) {
        await attempt(t, { point }, async () => {
          const cut = withLog(content.slice(0, point), missing);
          const opened = await opening(cut);
          const records = survivingLog(cut.disks.files).frames.filter((f) => f.path === path);
          const last = lastSurvivingIndex(cut);
          if (records.length < HEADER_RECORDS) {
            assertRefused(opened, /^WAL_/, DAMAGED_RECORD);
            found.header++;
          } else if (consistentIndex(cut.disks) > last) {
            assertRefused(opened, 'SERVER_START_REFUSED', BACKEND_AHEAD);
            found.ahead++;
          } else {
            assert.ok('lastIndex' in opened, JSON.stringify(opened));
            assert.equal(opened.lastIndex, last);
            // Run the full recovery once per record; other offsets in it yield the same WAL.
            if (recoveredFrom !== records.length) await assertRecovers(cut, ALL_LOST);
            recoveredFrom = records.length;
            found.recovered++;
          }
        });
      }
      t.diagnostic(JSON.stringify(found));
      assert.ok(found.recovered > 0 && found.ahead > 0 && found.header > 0);
    });
  }
});

describe('every bit of the last records flipped', () => {
  it('the WAL is rejected with file and offset, unless the flipped bit is unused', async (t) => {
    const found = { refused: 0, unused: 0 };
    const whole = survivingLog(worn.disks.files).entries;
    const flipped = frames.slice(-FLIPPED_RECORDS);
    const [from, to] = [flipped[0]?.start ?? 0, flipped.at(-1)?.end ?? 0];
    for (let point = from * 8; point < to * 8; point++) {
      await attempt(t, { point, byte: point >> 3 }, async () => {
        const bad = withLog(withBitFlipped(content, point), 6);
        const opened = await opening(bad);
        if ('refused' in opened) {
          assertRefused(opened, /^WAL_/, DAMAGED_RECORD);
          found.refused++;
          return;
        }
        // The bit is padding, or beyond the 32 bits of a checksum, so readers ignore it.
        assert.deepEqual(survivingLog(bad.disks.files).entries, whole);
        if (found.unused === 0) {
          await assertRecovers({ ...bad, knowledge: worn.knowledge }, 'kill');
        }
        found.unused++;
      });
    }
    t.diagnostic(JSON.stringify(found));
    assert.ok(found.refused > 5 * found.unused);
  });
});
