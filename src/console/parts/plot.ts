/** Draws lines over time. Loaded when the first chart is shown. */
import uPlot from 'uplot';
import { clockTime } from '../texts/numbers.ts';
import { t } from '../texts/texts.ts';

export interface Lines {
  readonly timesMs: number[];
  readonly lines: readonly { readonly label: string; readonly values: (number | null)[] }[];
  readonly format: (value: number) => string;
}

const COLOURS = ['accent', 'warn', 'good', 'text'];
const DASHES = [[], [8, 4], [2, 3]];
const HEIGHT = 150;

export function mountPlot(host: HTMLElement, { lines, format }: Lines) {
  // A canvas knows no variables of CSS: an element has to work them out.
  const colour =
    (name = '') =>
    (): string => {
      host.style.outlineColor = `var(--${name})`;
      return getComputedStyle(host).outlineColor;
    };
  const axis = {
    stroke: colour('quiet'),
    grid: { stroke: colour('line'), width: 1 },
    ticks: { show: false },
  };
  const shown = (text: (value: number) => string) => (_: uPlot, value: number | null) =>
    value === null ? '–' : text(value);
  const plot = new uPlot(
    {
      width: host.clientWidth,
      height: HEIGHT,
      ms: 1,
      cursor: { sync: { key: 'all' }, drag: { x: false }, y: false },
      legend: {
        markers: {
          stroke: (_, at) => `var(--${COLOURS[(at - 1) % COLOURS.length]})`,
          dash: (_, at) => ['dotted', 'solid', 'dashed'][at % 3] as 'solid',
        },
      },
      scales: { y: { range: (_, __, max) => [0, max * 1.1 || 1] } },
      axes: [
        { ...axis, size: 24, space: 100, values: (_, ticks) => ticks.map(clockTime) },
        { ...axis, size: 70, values: (_, ticks) => ticks.map(format) },
      ],
      series: [
        { label: t.time, value: shown(clockTime) },
        ...lines.map(({ label }, at) => ({
          label,
          width: 2,
          value: shown(format),
          stroke: colour(COLOURS[at % COLOURS.length]),
          dash: DASHES[at % DASHES.length] ?? [],
        })),
      ],
    },
    [[]],
    host,
  );
  const sizes = new ResizeObserver(() => plot.setSize({ width: host.clientWidth, height: HEIGHT }));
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
