import assert from 'node:assert/strict';
import { createHistogram } from 'node:perf_hooks';
import { describe, it, mock } from 'node:test';
import { PRODUCT_VERSION } from '../../../../src/member/cluster/release.ts';
import { MetricsPage } from '../../../../src/server/metrics-page/metrics-page.ts';
import {
  processSeries,
  recordLoopDelay,
} from '../../../../src/server/metrics-page/process-series.ts';

describe('processSeries', () => {
  it('names the release of etcd-ts', async () => {
    const text = await new MetricsPage([processSeries()]).text();
    assert.ok(text.includes(`\netcd_ts_build_info{version="${PRODUCT_VERSION}"} 1\n`));
  });

  it('reading the RSS fails with EMFILE -> only that metric is omitted', async () => {
    const page = new MetricsPage([processSeries()]);
    assert.match(await page.text(), /^process_resident_memory_bytes \d+$/m);
    const rss = mock.method(process.memoryUsage, 'rss', () => {
      throw new RangeError('EMFILE: too many open files');
    });
    const text = await page.text();
    rss.mock.restore();
    assert.doesNotMatch(text, /process_resident_memory_bytes/);
    assert.match(text, /^process_cpu_seconds_total /m);
  });
});

describe('the event loop lag', () => {
  it('pauses of 200 ms in an idle loop -> as in prom-client, only frequent ones raise the p99', () => {
    const p99Ms = (samplesPerPause: number) => {
      const histogram = createHistogram();
      for (let sample = 1; sample <= 150; sample++)
        recordLoopDelay(histogram, sample % samplesPerPause === 0 ? 200 : 0, 95);
      return Math.round(histogram.percentile(99) / 1e6);
    };
    assert.deepEqual([p99Ms(30), p99Ms(5)], [10, 210]);
  });
});
