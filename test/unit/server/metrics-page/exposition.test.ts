import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { exponentialBounds, Histogram } from '../../../../src/base/histogram.ts';
import { expositionOf } from '../../../../src/server/metrics-page/exposition.ts';
import {
  counter,
  gauge,
  histogram,
  infoGauge,
  type Sample,
  type Series,
} from '../../../../src/server/metrics-page/series.ts';
import { parsePrometheus } from '../../../support/metrics/prometheus-text.ts';

const text = (...series: Series[]): string => expositionOf(series);

describe('Exposition', () => {
  it('METRICS-I1: renders help, type and samples of each family, in the given order', () => {
    assert.equal(
      text(
        counter('a_total', 'A counter.', () => 3),
        gauge('b', 'A gauge.', () => -1.5),
        gauge('c', 'Without end.', () => Number.POSITIVE_INFINITY),
      ),
      [
        '# HELP a_total A counter.',
        '# TYPE a_total counter',
        'a_total 3',
        '# HELP b A gauge.',
        '# TYPE b gauge',
        'b -1.5',
        '# HELP c Without end.',
        '# TYPE c gauge',
        'c +Inf',
        '',
      ].join('\n'),
    );
  });

  it('a family without samples is not shown, and comes back when it has some', () => {
    let value: number | undefined;
    let label: string | undefined;
    const all = [
      counter('a', 'h', () => value),
      infoGauge('b', 'h', ['version', () => label]),
      gauge('z', 'h', () => 0),
    ];
    assert.deepEqual([...parsePrometheus(text(...all)).keys()], ['z']);
    value = 1;
    label = '3.6';
    assert.match(text(...all), /^a 1$[^]*^b\{version="3.6"\} 1$/m);
    label = undefined;
    assert.deepEqual([...parsePrometheus(text(...all)).keys()], ['a', 'z']);
  });

  it('labels: each sample has its own; values are escaped', () => {
    const samples: Sample[] = [
      { labels: { a: 'x', b: 'y' }, value: 1 },
      { labels: { a: 'quote " slash \\ line \n', b: '' }, value: 2 },
    ];
    const page = text({ type: 'counter', name: 'c', help: 'h', read: () => samples });
    const parsed = parsePrometheus(page).get('c')?.samples ?? [];
    assert.deepEqual(
      parsed.map(({ labels, value }) => ({ labels, value })),
      samples,
    );
  });

  it('a histogram: its buckets, bounds as Go prints them, sum and count', () => {
    const observed = new Histogram([0.0001, 0.5, 2 ** 19, 2 ** 20, 2 ** 21]);
    for (const value of [0.5, 0.6, 3_000_000]) observed.observe(value);
    const lines = text(histogram('h_seconds', 'H.', observed))
      .trimEnd()
      .split('\n');
    assert.deepEqual(lines, [
      '# HELP h_seconds H.',
      '# TYPE h_seconds histogram',
      'h_seconds_bucket{le="0.0001"} 0',
      'h_seconds_bucket{le="0.5"} 1',
      'h_seconds_bucket{le="524288"} 2',
      'h_seconds_bucket{le="1.048576e+06"} 2',
      'h_seconds_bucket{le="2.097152e+06"} 2',
      'h_seconds_bucket{le="+Inf"} 3',
      'h_seconds_sum 3000001.1',
      'h_seconds_count 3',
    ]);
  });

  it('a labelled histogram repeats its labels on every line', () => {
    const observed = new Histogram(exponentialBounds(1, 2, 3));
    observed.observe(1);
    const page = text({
      type: 'histogram',
      name: 'h',
      help: 'H.',
      read: () => [
        { labels: { op: 'Put' }, histogram: observed },
        { labels: { op: 'Txn' }, histogram: observed },
      ],
    });
    const samples = parsePrometheus(page).get('h')?.samples ?? [];
    assert.equal(samples.filter(({ labels }) => labels['op'] === 'Put').length, 3 + 1 + 2);
    assert.equal(samples.filter(({ labels }) => labels['op'] === 'Txn').length, 3 + 1 + 2);
  });
});
