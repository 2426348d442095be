import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  type DefragmentationPorts,
  defragmentAtStart,
} from '../../../../../src/member/runtime/state/defragmentation.ts';
import { RecordingLogger } from '../../../../support/fakes/recording-logger.ts';
import { ManualTime } from '../../../../support/peer/manual-time.ts';

/** A backend of 5000 bytes, of which 2000 are reclaimable. */
function setup() {
  const logger = new RecordingLogger();
  const size = { totalBytes: 5000, inUseBytes: 3000, measure: () => Promise.resolve() };
  const defragment = (): Promise<void> => {
    size.totalBytes = size.inUseBytes;
    return Promise.resolve();
  };
  const ports = { size, logger, clock: new ManualTime(), store: { defragment } };
  return { size, logger, ports: ports as unknown as DefragmentationPorts };
}

describe('defragmentation at the start', () => {
  it('the reclaimable space reaches the threshold -> defragments', async () => {
    const { size, logger, ports } = setup();
    await defragmentAtStart(2000, ports);
    assert.equal(size.totalBytes, 3000);
    const messages = logger.lines.map(({ message }) => message);
    assert.deepEqual(messages, ['defragmenting', 'finished defragmenting']);
  });

  it('the reclaimable space is below the threshold -> skipped, and the sizes are logged', async () => {
    const { size, logger, ports } = setup();
    await defragmentAtStart(2001, ports);
    assert.equal(size.totalBytes, 5000);
    assert.deepEqual(logger.lines, [
      {
        level: 'info',
        message: 'Skipping defragmentation',
        fields: {
          'current-db-size-bytes': 5000,
          'current-db-size': '5.0 kB',
          'current-db-size-in-use-bytes': 3000,
          'current-db-size-in-use': '3.0 kB',
          'bootstrap-defrag-threshold-bytes': 2001,
          'bootstrap-defrag-threshold': '2.0 kB',
        },
      },
    ]);
  });

  it('a threshold of 0 -> disabled', async () => {
    const { size, logger, ports } = setup();
    await defragmentAtStart(0, ports);
    assert.deepEqual([size.totalBytes, logger.lines], [5000, []]);
  });
});
