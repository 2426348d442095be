import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type Chart, lineChart } from '../../../../bench/plot/line-chart.ts';

const sure = (median: number) => ({ median, min: median, max: median });

const CHART: Chart = {
  title: 'put: requests per second',
  axis: 'connections',
  xs: [1, 10, 100],
  xText: String,
  lines: [
    { name: 'etcd', values: [sure(100), sure(200), { median: 300, min: 250, max: 310 }] },
    { name: 'etcd-ts', values: [sure(150), undefined, sure(300)] },
  ],
};

const numbers = (text: string): number[] => text.split(/[ ,]/).map(Number);

function pointsOf(svg: string): number[][] {
  return [...svg.matchAll(/<polyline points="([^"]*)"/g)].map((match) => numbers(match[1] ?? ''));
}

/** Height of each text that matches. */
function heights(svg: string, pattern: string): number[] {
  const texts = svg.matchAll(new RegExp(`y="([\\d.]+)"[^>]*>(?:${pattern})</text>`, 'g'));
  return [...texts].map((match) => Number(match[1]));
}

describe('lineChart', () => {
  it('draws one line per server, skips missing points, and plots larger values higher', () => {
    const [first = [], second = []] = pointsOf(lineChart(CHART));
    const [x1 = 0, y1 = 0, x2 = 0, y2 = 0, x3 = 0, y3 = 0] = first;
    assert.ok(y1 > y2 && y2 > y3);
    assert.equal(x3 - x2, x2 - x1, 'equal ratios are equal distances');
    assert.equal(second.length, 4);
    assert.deepEqual([second[0], second[2]], [x1, x3]);
    assert.equal(second[3], y3, 'equal values, equal heights');
  });

  it('keeps labels from overlapping when lines end at the same point', () => {
    const [etcd = 0, other = 0] = heights(lineChart(CHART), 'etcd(?:-ts)? 300');
    assert.ok(Math.abs(etcd - other) >= 12, `${etcd} and ${other}`);
  });

  it('escapes special characters, and produces well-formed SVG', () => {
    const svg = lineChart({ ...CHART, title: 'a < b & "c"', axis: '<script>' });
    assert.ok(svg.includes('a &lt; b &amp; &quot;c&quot;') && !svg.includes('<script>'));
    const open: string[] = [];
    for (const [, slash, name, rest] of svg.matchAll(/<(\/?)(\w+)([^<>]*)>/g)) {
      if (slash === '/') assert.equal(open.pop(), name);
      else if (rest?.endsWith('/') !== true) open.push(name ?? '');
    }
    assert.deepEqual(open, []);
    assert.ok(!svg.includes('NaN'));
  });
});
