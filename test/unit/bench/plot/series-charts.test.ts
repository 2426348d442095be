import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { seriesCharts } from '../../../../bench/plot/series-charts.ts';
import { seriesOf, seriesText } from '../../../../bench/run/series-table.ts';
import { loadFigures } from '../../../support/bench/load-figures.ts';

/** A result as it stands in the file of a run. */
function resultAt(value: number, perSecond: readonly [number, number], series = 'value-size') {
  const servers = ['etcd', 'etcd-ts'].map((server, at) => ({
    server,
    version: '3.5.30',
    rounds: [loadFigures({ perSecond: perSecond[at] ?? 0 }), loadFigures({ perSecond: 1000 })],
  }));
  return { workload: 'put', unit: 'requests', servers, point: { series, value } };
}

const OTHERS = [{ workload: 'put', unit: 'requests', servers: [] }, { kills: 3 }];

describe('seriesCharts', () => {
  it('draws one chart per metric with sorted points, and ignores unrelated results', () => {
    const results = [resultAt(16_384, [500, 700]), ...OTHERS, resultAt(16, [900, 1500])];
    const charts = seriesCharts(results);
    assert.deepEqual(
      charts.map(({ name }) => name),
      ['throughput', 'cpu', 'p50', 'p99'].map((figure) => `value-size-put-${figure}.svg`),
    );
    const [throughput = assert.fail()] = charts;
    assert.match(throughput.content, />16 B<[^]*>16 KiB</);
    assert.match(throughput.content, />etcd 750<[^]*|>etcd-ts 850</);
  });

  it('uses the last result of a point that was measured twice', () => {
    const results = [resultAt(16, [1, 1]), resultAt(16, [900, 1500])];
    assert.deepEqual(seriesOf(results), [[results[1]]]);
  });
});

describe('seriesText', () => {
  it('prints a row for each point, with the per-round ratio between the servers', () => {
    const [points = assert.fail()] = seriesOf([
      resultAt(10, [100, 200], 'connections'),
      resultAt(1, [400, 400], 'connections'),
    ]);
    const lines = seriesText(points).split('\n');
    assert.equal(lines[0], 'put by connections');
    assert.match(lines[2] ?? '', /^per second +etcd 3.5.30 +etcd-ts 3.5.30 +etcd-ts \/ etcd$/);
    assert.match(lines[3] ?? '', /^1 +700 \(400-1000\) +700 \(400-1000\) +1.00 \(1.00-1.00\)$/);
    assert.match(lines[5] ?? '', /^10 by 1 +0.63 \(0.25-1.00\) +0.75 \(0.50-1.00\) /);
    assert.match(lines[4] ?? '', /^10 +550 \(100-1000\) +600 \(200-1000\) +1.50 \(1.00-2.00\)$/);
  });

  it("prints separate tables for each member's CPU time and for cold-start results", () => {
    const { first: _, ...window } = loadFigures({ operations: 40, perSecond: 7 });
    const rounds = [loadFigures({ memberCpuUs: [30, 20, 10], first: window })];
    const point = { series: 'clients', value: 4 };
    const servers = [{ server: '3 x etcd', version: undefined, rounds }];
    const text = seriesText([{ workload: 'put', unit: 'requests', servers, point }]);
    assert.match(text, /\nCPU us of leader +3 x etcd\n4 +30\.0 /);
    assert.match(text, /\nCPU us of follower 2 +3 x etcd\n4 +10\.0 /);
    assert.match(text, /\nfirst 40: per second +3 x etcd\n4 +7 /);
  });
});
