/** The counters of a proxy, and its metrics under the names of etcd's proxy. */

import { exponentialBounds, Histogram } from '../../base/histogram.ts';
import type { Clock } from '../../base/ports/clock.ts';
import type { Labels } from '../../member/meters/labelled-histogram.ts';
import type { NumberSeries, Sample, SeriesGroup } from '../../server/metrics-page/series.ts';

/** Why a request was dropped: the `proxying_error` label. */
export type Dropped = 'zero_endpoints' | 'failed_sending_request' | 'failed_getting_response';

const BOUNDS_S = exponentialBounds(0.0005, 2, 13);

export class ProxyMeters {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #requests = new Counts();
  readonly #handled = new Counts();
  readonly #dropped = new Counts();
  /** Handling duration by HTTP method. */
  readonly #seconds = new Map<string, Histogram>();

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.#clock = clock;
  }

  /** Counts a request. Returns a callback that records its response status and duration. */
  began(method: string): (status: number) => void {
    const beganMs = this.#clock.monotonicMs();
    this.#requests.add({ method });
    return (status) => {
      this.#handled.add({ method, code: String(status) });
      const seconds = this.#seconds.getOrInsertComputed(method, () => new Histogram(BOUNDS_S));
      seconds.observe((this.#clock.monotonicMs() - beganMs) / 1000);
    };
  }

  dropped(method: string, reason: Dropped): void {
    this.#dropped.add({ method, proxying_error: reason });
  }

  get series(): SeriesGroup {
    return {
      series: [
        this.#requests.series('requests_total', 'Counter requests incoming by method.'),
        this.#handled.series(
          'handled_total',
          'Counter of requests fully handled (by authoratitave servers)',
        ),
        this.#dropped.series('dropped_total', 'Counter of requests dropped on the proxy.'),
        {
          type: 'histogram',
          name: 'etcd_proxy_handling_duration_seconds',
          help:
            'Bucketed histogram of handling time of successful events (non-watches), ' +
            'by method (GET/PUT etc.).',
          read: () =>
            [...this.#seconds].map(([method, histogram]) => ({ labels: { method }, histogram })),
        },
      ],
    };
  }
}

/** A counter for each combination of labels that has occurred. */
class Counts {
  readonly #samples = new Map<string, { readonly labels: Labels; value: number }>();

  add(labels: Labels): void {
    const key = Object.values(labels).join();
    const sample = this.#samples.get(key);
    if (sample === undefined) this.#samples.set(key, { labels, value: 1 });
    else sample.value += 1;
  }

  series(name: string, help: string): NumberSeries {
    const read = (): Sample[] => [...this.#samples.values()];
    return { type: 'counter', name: `etcd_proxy_${name}`, help, read };
  }
}
