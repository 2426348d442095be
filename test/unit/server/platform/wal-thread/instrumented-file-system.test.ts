import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { FileHandle } from '../../../../../src/base/ports/file-system.ts';
import { WalMeters } from '../../../../../src/member/meters/disk-meters.ts';
import { instrumentedFileSystem } from '../../../../../src/server/platform/wal-thread/instrumented-file-system.ts';
import { RecordingLogger } from '../../../../support/fakes/recording-logger.ts';
import { memoryFiles } from '../../../../support/wal-fixture.ts';

function sleep(ms: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
}

/** An instrumented in-memory file system. `change` can replace each opened file handle. */
function setup(change: (file: FileHandle) => FileHandle = (file) => file) {
  const files = memoryFiles();
  const open = files.open.bind(files);
  files.open = (path, mode) => change(open(path, mode));
  for (const directory of ['/m', '/m/snap', '/m/snapper']) files.makeDirectory(directory);
  const meters = new WalMeters();
  const logger = new RecordingLogger();
  return { files: instrumentedFileSystem(files, '/m/snap', { meters, logger }), meters, logger };
}

describe('instrumentedFileSystem', () => {
  it('measures WAL writes, written bytes and fsyncs', () => {
    const { files, meters } = setup();
    const file = files.open('/m/snapper/0.wal', 'create');
    file.write(new Uint8Array(10), 0);
    file.write(new Uint8Array(5), 10);
    file.dataSync();
    assert.equal(meters.writeSeconds.count, 2);
    assert.equal(meters.writtenBytes, 15);
    assert.equal(meters.syncSeconds.count, 1);
    assert.equal(meters.snapshotSyncSeconds.count, 0);
    assert.equal(file.sizeBytes(), 15);
  });

  it('warns of a WAL fsync that takes over a second, as etcd does', () => {
    const { files, logger } = setup((file) => {
      const dataSync = (): void => sleep(1010);
      return { path: '', write: () => undefined, dataSync } as unknown as typeof file;
    });
    const file = files.open('/m/snapper/0.wal', 'create');
    file.write(new Uint8Array(1), 0);
    file.dataSync();
    const [line, ...others] = logger.lines;
    assert.deepEqual(others, []);
    assert.equal(line?.level, 'warn');
    assert.equal(line.message, 'slow fdatasync');
    assert.match(String(line.fields['took']), /^1\.\d+s$/);
    assert.equal(line.fields['expected-duration'], '1s');
  });

  it('METRICS-I4: does not measure the fsync of a segment that is only preallocated', () => {
    const { files, meters } = setup();
    const file = files.open('/m/snapper/1.tmp', 'create');
    file.preallocate(64);
    file.dataSync();
    assert.equal(meters.syncSeconds.count, 0);
    assert.equal(meters.writtenBytes, 0);
  });

  it('measures .snap fsyncs separately from WAL fsyncs', () => {
    const { files, meters } = setup();
    const file = files.open('/m/snap/1.snap', 'create');
    file.write(new Uint8Array(10), 0);
    file.dataSync();
    assert.equal(meters.snapshotSyncSeconds.count, 1);
    assert.equal(meters.syncSeconds.count, 0);
    assert.equal(meters.writtenBytes, 0);
  });

  it('delegates all other operations unchanged', () => {
    const { files } = setup();
    const file = files.open('/m/a', 'create');
    file.write(Uint8Array.of(1, 2, 3), 0);
    file.truncate(2);
    file.close();
    files.rename('/m/a', '/m/b');
    files.syncDirectory('/m');
    assert.deepEqual([...files.readFile('/m/b')], [1, 2]);
    assert.equal(files.stat('/m/b')?.sizeBytes, 2);
    files.remove('/m/b');
    assert.deepEqual(files.list('/m'), ['snap', 'snapper']);
    files.removeTree('/m/snap');
    assert.equal(files.stat('/m/snap'), undefined);
  });
});

describe('WalMeters', () => {
  it('two instances on the same shared memory see the same value of each metric', () => {
    const written = new WalMeters();
    const read = new WalMeters(written.memory);
    written.writeSeconds.observe(1);
    written.syncSeconds.observe(2);
    written.snapshotSyncSeconds.observe(3);
    written.snapshotEncodeSeconds.observe(4);
    written.snapshotSaveSeconds.observe(5);
    written.addWrittenBytes(7);
    written.addWrittenBytes(1);
    const { writeSeconds, syncSeconds, snapshotSyncSeconds } = read;
    const { snapshotEncodeSeconds, snapshotSaveSeconds } = read;
    const sums = [
      writeSeconds,
      syncSeconds,
      snapshotSyncSeconds,
      snapshotEncodeSeconds,
      snapshotSaveSeconds,
    ].map((histogram) => histogram.sum);
    assert.deepEqual(sums, [1, 2, 3, 4, 5]);
    assert.equal(read.writtenBytes, 8);
  });
});
