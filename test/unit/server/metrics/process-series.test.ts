import assert from 'node:assert/strict';
import { describe, it, mock } from 'node:test';
import { MetricsPage } from '../../../../src/server/metrics/metrics-page.ts';
import { processSeries } from '../../../../src/server/metrics/process-series.ts';

describe('processSeries', () => {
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
