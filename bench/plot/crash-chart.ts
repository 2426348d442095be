/** The latency of each request around a leader's crash, by the time at which it was due. */
import { failuresOf } from '../load/timeline.ts';
import { slowestMs } from '../run/availability-report.ts';
import type { FaultsResult, FaultTrial } from '../run/run-faults.ts';
import { COLOURS, chartFrame, GREY, LABEL_HEIGHT, PLOT, round, text } from './line-chart.ts';
import { logScale, shortNumber } from './scale.ts';
import type { PlotFile } from './series-charts.ts';

/** A chart of the last result of the fault `kill`, if there is one. */
export function crashCharts(results: readonly object[]): PlotFile[] {
  const result = results.findLast(
    (one): one is FaultsResult => 'fault' in one && one.fault === 'kill',
  );
  return result === undefined ? [] : [{ name: 'leader-crash.svg', content: crashChart(result) }];
}

function crashChart({ servers }: FaultsResult): string {
  const trials = servers.map(({ server, rounds }) => ({ server, ...medianTrial(rounds) }));
  const all = trials.flatMap(({ samples }) => samples);
  const times = all.map(({ dueAtMs }) => dueAtMs);
  const [fromMs, toMs] = [Math.min(0, ...times), Math.max(...times)];
  const x = (ms: number): number =>
    PLOT.left + ((PLOT.right - PLOT.left) * (ms - fromMs)) / (toMs - fromMs);
  const latencies = all.map(({ latencyMs }) => latencyMs);
  const top = 10 ** Math.ceil(Math.log10(Math.max(...latencies)));
  const y = logScale(Math.min(1, ...latencies), top, { from: PLOT.bottom, to: PLOT.top });
  const xTicks = Array.from({ length: Math.floor(toMs / 1000) + 1 }, (_, second) => ({
    x: x(second * 1000),
    label: String(second),
  }));
  const marks = trials.flatMap((trial, at) => {
    const colour = COLOURS[at] ?? GREY;
    const legend = [
      trial.server,
      `${failuresOf(trial.samples).length} failed`,
      `slowest ${shortNumber(slowestMs(trial) / 1000)} s`,
    ];
    return [
      ...trial.samples.map(({ dueAtMs, latencyMs, error }) => {
        const [cx, cy] = [round(x(dueAtMs)), round(y.at(latencyMs))];
        return error === undefined
          ? `<circle cx="${cx}" cy="${cy}" r="1.8" fill="${colour}"/>`
          : `<path d="M${cx} ${cy}m-3-3l6 6m0-6l-6 6" stroke="${colour}"/>`;
      }),
      ...legend.map((label, line) => {
        const position = { x: PLOT.right + 16, y: PLOT.top + 4 + (4 * at + line) * LABEL_HEIGHT };
        return text(position, label, `fill="${colour}" font-weight="${line === 0 ? 600 : 400}"`);
      }),
    ];
  });
  const title = 'Latency of puts and reads at the followers, ms (× failed)';
  const axis = 'seconds from kill -9 of the leader to sending the request';
  return chartFrame({ title, axis, xTicks, y }, [
    `<path d="M${round(x(0))} ${PLOT.top}V${PLOT.bottom}" stroke="${GREY}" stroke-dasharray="3"/>`,
    ...marks,
  ]);
}

/** By the slowest request; of two middle trials, the slower one. */
function medianTrial(trials: readonly FaultTrial[]): FaultTrial {
  return trials.toSorted((a, b) => slowestMs(a) - slowestMs(b))[trials.length >> 1] as FaultTrial;
}
