/** What held a server up, as its own metrics tell it: its event loop, and the syncs of its log. */
import type { Endpoint } from '../load/connection-group.ts';

/** The longest of each kind; undefined for what a server does not tell. */
export interface Stops {
  /** That the event loop stood still, in milliseconds. Real etcd has none. */
  readonly loopMs: number | undefined;
  /** That a sync of the log took: the upper end of its bucket, in milliseconds. */
  readonly syncMs: number | undefined;
}

/** What the metric reports for no delay. */
const MONITOR_MS = 10;
const LOOP_MAX = /^nodejs_eventloop_lag_max_seconds (\S+)$/m;
const SYNC_BUCKET = /^etcd_disk_wal_fsync_duration_seconds_bucket\{le="([^"]+)"\} (\d+)$/gm;

export class StopMeter {
  readonly #url: string;
  /** Syncs up to each bucket's upper end, in seconds. */
  #syncs: ReadonlyMap<number, number> = new Map();

  constructor({ host, port }: Endpoint) {
    this.#url = `http://${host}:${port}/metrics`;
  }

  /** The longest stops since the last look; of the first one, those of the log alone. */
  async look(): Promise<Stops> {
    const text = await metricsOf(this.#url);
    const loop = LOOP_MAX.exec(text)?.[1];
    const former = this.#syncs;
    this.#syncs = new Map(
      [...text.matchAll(SYNC_BUCKET)].map(([, end, count]) => [
        end === '+Inf' ? Infinity : Number(end),
        Number(count),
      ]),
    );
    return {
      loopMs: loop === undefined ? undefined : Math.max(0, Number(loop) * 1000 - MONITOR_MS),
      syncMs: longestSince(former, this.#syncs),
    };
  }
}

/** Of cumulative counts: the upper end of the last bucket that has grown. */
function longestSince(
  former: ReadonlyMap<number, number>,
  now: ReadonlyMap<number, number>,
): number | undefined {
  let longest: number | undefined;
  let below = 0;
  for (const [end, count] of now) {
    const grown = count - (former.get(end) ?? 0);
    if (grown > below) longest = end * 1000;
    below = grown;
  }
  return longest;
}

/** Empty when the server has no metrics that can be read in plain text: no load depends on them. */
export async function metricsOf(url: string): Promise<string> {
  try {
    const answer = await fetch(url);
    return answer.ok ? await answer.text() : '';
  } catch {
    return '';
  }
}
