/**
 * Runs the unit tests in one process, which takes half the time of `--test`'s process for each file.
 * `--test` starts files in alphabetical order, and this one, the longest, must come first.
 * `--quick` leaves out {@link SLOW} and `--shard i/n` runs every nth file; see `unit-quick.ts`.
 */

import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { afterEach, beforeEach, it } from 'node:test';
import { parseArgs } from 'node:util';
import { containedErrors } from '../src/server/platform/logging/contained-errors.ts';
import { moduleUrl, ROOT } from './support/project.ts';

/**
 * Tests that take seconds, since they fill a disk or a limit, crash at every step, or start
 * processes. `npm test` runs them.
 */
const SLOW = [
  'mvcc/backend/batch-marker',
  'mvcc/range/range-reader',
  'mvcc/watch/catch-up',
  'member/authn/web-tokens',
  'server/disk-backend/bucket-digests',
  'server/disk-backend/level-files',
  'server/disk-backend/rows/packed-backend',
  'server/disk-backend/jobs',
  'features/backup/stores/stores',
  'etcdutl/commands/data-dir-commands',
  'member/runtime/crash',
  'member/runtime/failure',
  'member/runtime/leadership/leader-priority',
  'member/runtime/install',
  'member/runtime/node/ahead-of-wal',
  'member/runtime/catch-up/wal-catch-up',
  'server/net/tls/trusted-chain',
  'etcdutl/offline/check/damage',
  'member/state-transfer/stage-snapshot',
  'daemon/srv-discovery',
];

/** `--test-timeout` fails a test that hangs, but the handles that it holds would keep the process alive. */
const TEST_MS_MAX = 600_000;

let running = '';
const watchdog = setTimeout(() => {
  process.stderr.write(`"${running}" has not finished within ${TEST_MS_MAX} ms\n`);
  process.exit(1);
}, TEST_MS_MAX).unref();
beforeEach(({ name }) => {
  running = name;
  watchdog.refresh();
});

// For the tests that use the real logger. The fake ones fail the test themselves.
afterEach(() => {
  const found = Object.entries(containedErrors).filter(([, count]) => count > 0);
  Object.assign(containedErrors, Object.fromEntries(found.map(([scope]) => [scope, 0])));
  assert.deepEqual(found, [], 'no error may have been contained');
});

const { values } = parseArgs({
  options: { quick: { type: 'boolean' }, shard: { type: 'string', default: '0/1' } },
});
const [shard = 0, shards = 1] = values.shard.split('/').map(Number);

// The sources name the files: an incremental build leaves the output of a deleted test behind.
const sources = readdirSync(`${ROOT}/test/unit`, {
  encoding: 'utf8',
  recursive: true,
})
  .filter((path) => path.endsWith('.test.ts'))
  // The tests of the benchmark harness run in real time: `npm run test:bench`.
  .filter((path) => !path.startsWith('bench/'))
  .filter((path) => values.quick !== true || !SLOW.some((prefix) => path.startsWith(prefix)))
  .sort()
  .filter((_path, index) => index % shards === shard);
// Tests run in order, so this one holds the others until every file is loaded. A file that loads
// while a test runs would see that test's changes to the process, such as its TMPDIR.
const { promise: loaded, resolve: finishLoading } = Promise.withResolvers<void>();
it('every test file loads', () => loaded);
for (const path of sources) {
  await import(moduleUrl(`test/unit/${path.replace(/\.ts$/, '')}`).href);
}
finishLoading();
