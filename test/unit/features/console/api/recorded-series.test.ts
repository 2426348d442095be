import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  RecordedSeries,
  SAMPLE_MS,
} from '../../../../../src/features/console/api/recorded-series.ts';
import { BackendMeters, WalMeters } from '../../../../../src/member/meters/disk-meters.ts';
import { SimMember } from '../../../../sim/sim-member.ts';

describe('the recorded series of the console', () => {
  it('too many open files -> the memory chart has a gap, and sampling does not throw', async (t) => {
    const sim = new SimMember(1);
    await sim.start();
    const disk = { wal: new WalMeters(), backend: new BackendMeters() };
    const series = new RecordedSeries({ member: sim.member, disk, connections: () => 0 });
    t.mock.method(process.memoryUsage, 'rss', () => {
      throw new Error('EMFILE: too many open files, uv_resident_set_memory');
    });
    series.sample(sim.member.clock.wallMs() + SAMPLE_MS);
    const memory = series.of(false).measures.find(({ name }) => name === 'memory');
    assert.deepEqual(
      new Float32Array(memory?.values.slice().buffer ?? []),
      Float32Array.of(Number.NaN),
    );
  });
});
