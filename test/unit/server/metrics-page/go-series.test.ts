import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { goSeries } from '../../../../src/server/metrics-page/go-series.ts';
import { MetricsPage } from '../../../../src/server/metrics-page/metrics-page.ts';
import { processSeries } from '../../../../src/server/metrics-page/process-series.ts';
import { parsePrometheus } from '../../../support/metrics/prometheus-text.ts';

/** Collects all garbage, as V8 does when the heap has grown. */
function collect(): void {
  setFlagsFromString('--expose-gc');
  (runInNewContext('gc') as () => void)();
}

async function valuesOf(page: MetricsPage): Promise<Map<string, number>> {
  const families = [...parsePrometheus(await page.text()).values()];
  const samples = families.flatMap((family) => family.samples);
  return new Map(
    samples.map(({ name, labels, value }) => [`${name}${labels['quantile'] ?? ''}`, value]),
  );
}

describe('go series', () => {
  it('GC pauses are counted and timed from the first scrape on', async () => {
    const page = new MetricsPage([goSeries()]);
    const before = await valuesOf(page);
    assert.equal(before.get('go_gc_duration_seconds_count'), 0);
    assert.equal(before.get('go_memstats_last_gc_time_seconds'), 0);
    const startS = (performance.timeOrigin + performance.now()) / 1000;
    collect();
    // Node reports the GC a few event loop turns later.
    let after = before;
    for (
      let turns = 0;
      turns < 500 && (after.get('go_memstats_last_gc_time_seconds') ?? 0) < startS;
      turns++
    ) {
      await new Promise(setImmediate);
      after = await valuesOf(page);
    }
    const value = (name: string): number => after.get(name) ?? Number.NaN;
    assert.ok(value('go_gc_duration_seconds_count') >= 1);
    assert.ok(value('go_gc_duration_seconds1') > 0);
    assert.ok(value('go_gc_duration_seconds1') >= value('go_gc_duration_seconds0.5'));
    assert.ok(value('go_gc_duration_seconds_sum') >= value('go_gc_duration_seconds1'));
    assert.ok(value('go_memstats_last_gc_time_seconds') >= startS - 0.01);
  });

  it('off-heap buffers are included in go_memstats_alloc_bytes', async () => {
    const page = new MetricsPage([goSeries()]);
    // Collect twice: garbage buffers from other tests are freed only after the GC that finds them.
    collect();
    collect();
    const before = (await valuesOf(page)).get('go_memstats_alloc_bytes') ?? Number.NaN;
    const buffer = new Uint8Array(64 * 1024 * 1024).fill(1);
    const after = (await valuesOf(page)).get('go_memstats_alloc_bytes') ?? Number.NaN;
    assert.ok(after - before > 0.8 * buffer.length, `${before} -> ${after}`);
  });

  it('exports the thread count and stack size that Linux reports', async () => {
    const values = await valuesOf(new MetricsPage([processSeries()]));
    assert.ok((values.get('go_threads') ?? 0) > 1);
    assert.ok((values.get('go_memstats_stack_sys_bytes') ?? 0) > 10_000);
  });
});
