import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { SlowDisk } from '../../../../src/features/self-healing/slow-disk.ts';
import type { TaskPorts } from '../../../../src/member/runtime/task-ports.ts';
import { RecordingLogger } from '../../../support/fakes/recording-logger.ts';

describe('--slow-disk-threshold', () => {
  it('four slow samples in a row make a disk slow, and a leader that cannot go says why', () => {
    const syncsMs: number[] = [];
    const leadership = { slowThresholdMs: undefined, blockedReason: '' };
    const member = { conditions: {}, leadership, health: { disk: { syncsMs } } };
    const disk = new SlowDisk(100, {
      member,
      logger: new RecordingLogger(),
    } as unknown as TaskPorts);
    const seen = [300, 300, 300, 1, 300, 300, 300, 300, 1].map((ms) => {
      syncsMs.push(ms);
      disk.run();
      return leadership.slowThresholdMs ?? 0;
    });
    assert.deepEqual(seen, [0, 0, 0, 0, 0, 0, 0, 100, 0]);
    leadership.blockedReason = 'slow disk';
    assert.throws(() => disk.run(), /no up-to-date voter/);
  });
});
