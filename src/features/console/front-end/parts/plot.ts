/** Draws time series. Loaded with the first chart. */
import uPlot from 'uplot';
import { clockTime } from '../texts/numbers.ts';

export interface Line {
  readonly label: string;
  /** The name of a colour in `colours.css`. */
  readonly colour: string;
  readonly isDashed: boolean;
  readonly values: (number | null)[];
}

export interface Lines {
  readonly timesMs: number[];
  readonly lines: readonly Line[];
  readonly format: (value: number) => string;
}

/** Fills `host`. `onCursor` gets the index of the sample under the pointer, which all charts share. */
export function mountPlot(
  host: HTMLElement,
  { lines, format }: Lines,
  onCursor: (at: number | undefined) => void,
) {
  // A canvas cannot resolve CSS variables, so an element has to.
  const colour =
    (name: string, alpha = 1) =>
    (): string => {
      host.style.outlineColor = `var(--${name})`;
      return getComputedStyle(host).outlineColor.replace(')', `, ${alpha})`);
    };
  const axis = {
    font: `11px ${getComputedStyle(host).fontFamily}`,
    stroke: colour('quiet'),
    grid: { stroke: colour('line'), width: 1 },
    ticks: { show: false },
  };
  const size = () => ({ width: host.clientWidth, height: host.clientHeight });
  const times = (ticks: number[]): string[] =>
    ticks.map((ms) =>
      clockTime(ms).slice(0, ticks.every((one) => one % 60_000 === 0) ? -3 : undefined),
    );
  const plot = new uPlot(
    {
      ...size(),
      ms: 1,
      padding: [8, 24, 0, 0],
      cursor: { sync: { key: 'all' }, drag: { x: false }, y: false },
      legend: { show: false },
      hooks: { setCursor: [({ cursor }) => onCursor(cursor.idx ?? undefined)] },
      scales: { y: { range: (_, min, max) => [Math.min(0, min), max > 0 ? max * 1.1 : 1] } },
      axes: [
        { ...axis, size: 24, space: 70, values: (_, ticks) => times(ticks) },
        { ...axis, size: 58, values: (_, ticks) => ticks.map(format) },
      ],
      series: [
        {},
        ...lines.map((line) => ({
          width: 1.5,
          points: { show: false },
          stroke: colour(line.colour),
          fill: colour(line.colour, lines.length > 2 ? 0 : 0.08),
          dash: line.isDashed ? [5, 3] : [],
        })),
      ],
    },
    [[]],
    host,
  );
  const sizes = new ResizeObserver(() => plot.setSize(size()));
  sizes.observe(host);
  const scheme = matchMedia('(prefers-color-scheme: dark)');
  scheme.onchange = () => plot.redraw();
  return {
    show: (next: Lines) => plot.setData([next.timesMs, ...next.lines.map(({ values }) => values)]),
    remove: (): void => {
      scheme.onchange = null;
      sizes.disconnect();
      plot.destroy();
    },
  };
}
