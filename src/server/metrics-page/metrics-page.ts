/** The `/metrics` page: refreshes and renders all series, and counts its own scrapes. */
import { expositionOf } from './exposition.ts';
import { counter, gauge, type Series, type SeriesGroup } from './series.ts';

export class MetricsPage {
  readonly #groups: readonly SeriesGroup[];
  /** All series, sorted by name. */
  readonly #series: readonly Series[];
  #served = 0;
  #failed = 0;
  #inFlight = 0;

  constructor(groups: readonly SeriesGroup[]) {
    this.#groups = groups;
    const series = [...groups.flatMap((group) => group.series), ...this.#ownSeries()];
    this.#series = series.sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  /** Renders the current values. Rejects if one cannot be read. */
  async text(): Promise<string> {
    this.#inFlight++;
    try {
      await Promise.all(this.#groups.map(async (group) => group.refresh?.()));
      const text = expositionOf(this.#series);
      this.#served++;
      return text;
    } catch (error) {
      this.#failed++;
      throw error;
    } finally {
      this.#inFlight--;
    }
  }

  #ownSeries(): Series[] {
    return [
      gauge(
        'promhttp_metric_handler_requests_in_flight',
        'Current number of scrapes being served.',
        () => this.#inFlight,
      ),
      {
        ...counter(
          'promhttp_metric_handler_requests_total',
          'Total number of scrapes by HTTP status code.',
          () => undefined,
        ),
        read: () => [
          { labels: { code: '200' }, value: this.#served },
          { labels: { code: '500' }, value: this.#failed },
        ],
      },
    ];
  }
}
