/** The points of a series side by side: one table for each figure. */
import type { LoadFigures, LoadResult } from './run-workload.ts';
import { type Figure, tableText } from './table.ts';
import { firstRows, memberRows, SPEED_ROWS } from './window-rows.ts';

/** One workload at one point of a sweep. */
interface SeriesResult extends LoadResult {
  readonly point: number;
}

/** Groups the results of a sweep by workload, in ascending order of their points. */
export function seriesOf(results: readonly object[]): SeriesResult[][] {
  const points = results.filter(isOfSeries).sort((a, b) => a.point - b.point);
  const names = new Set(points.map(({ workload }) => workload));
  return [...names].map((name) => points.filter(({ workload }) => workload === name));
}

/** What a server did in one round at all points. */
type Row = readonly (LoadFigures | undefined)[];

/** A table for each figure, with a row for each point; of the throughput also what the points gain. */
export function seriesText(points: readonly SeriesResult[]): string {
  const [first] = points;
  if (first === undefined) return '';
  const servers = first.servers.map((server, at) => ({
    ...server,
    rounds: server.rounds.map((_, round) =>
      points.map(({ servers: others }) => others[at]?.rounds[round]),
    ),
  }));
  const figures: readonly Figure<LoadFigures>[] = [
    ...SPEED_ROWS,
    ...memberRows(first.servers, (round) => round),
    ...firstRows(first.servers),
  ];
  const tables = figures.map(({ title, digits, of }, place) => {
    const rows = points.map(({ point }, at) => ({
      title: String(point),
      digits,
      of: (round: Row) => figureAt(round, at, of),
    }));
    return tableText(title, servers, place === 0 ? [...rows, ...gains(points)] : rows);
  });
  return [`${first.workload} by clients`, ...tables].join('\n\n');
}

/** The throughput of each point by that of the first one. */
function gains(points: readonly SeriesResult[]): Figure<Row>[] {
  return points.slice(1).map(({ point }, before) => ({
    title: `${point} by ${points[0]?.point}`,
    digits: 2,
    of(round) {
      const [base, own] = [round[0]?.perSecond, round[before + 1]?.perSecond];
      return base === undefined || own === undefined ? undefined : own / base;
    },
  }));
}

function figureAt(round: Row, at: number, of: Figure<LoadFigures>['of']): number | undefined {
  const figures = round[at];
  return figures === undefined ? undefined : of(figures);
}

function isOfSeries(result: object): result is SeriesResult {
  return 'point' in result && 'unit' in result;
}
