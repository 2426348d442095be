/**
 * A figure of several servers over what was varied, as an SVG that stands on light and on dark pages:
 * no background, and colours that both leave readable.
 */
import type { Summary } from '../statistics.ts';
import { logScale, type Scale, scaleOf, shortNumber } from './scale.ts';

export interface Line {
  readonly name: string;
  /** One for each x; undefined: not known. */
  readonly values: readonly (Summary | undefined)[];
}

export interface Chart {
  /** What the values are, with their unit. */
  readonly title: string;
  /** What was varied. */
  readonly axis: string;
  /** Ascending and positive. */
  readonly xs: readonly number[];
  readonly xText: (x: number) => string;
  /** At most as many as there are colours. */
  readonly lines: readonly Line[];
}

const WIDTH = 580;
const HEIGHT = 300;
export const PLOT = { left: 52, right: WIDTH - 140, top: 44, bottom: HEIGHT - 46 };
/** Between points and the edges of the plot. */
const INSET = 14;
export const LABEL_HEIGHT = 16;
export const GREY = '#7a828c';
export const COLOURS = ['#c9731a', '#2f7fd6', '#2d9a5f', '#a864c4'] as const;

interface Place {
  readonly x: number;
  readonly y: number;
  readonly value: Summary;
}

export function lineChart(chart: Chart): string {
  const { title, axis, xs, lines } = chart;
  const [first = 1] = xs;
  const horizontal = { from: PLOT.left + INSET, to: PLOT.right - INSET };
  const x = logScale(first, xs.at(-1) ?? first, horizontal);
  const known = lines.flatMap(({ values }) => values.filter((value) => value !== undefined));
  const y = scaleOf(
    known.flatMap(({ min, max }) => [min, max]),
    { from: PLOT.bottom, to: PLOT.top },
  );
  const places = lines.map(({ values }) =>
    values.flatMap((value, at): Place[] =>
      value === undefined ? [] : [{ x: x.at(xs[at] as number), y: y.at(value.median), value }],
    ),
  );
  const xTicks = xs.map((one) => ({ x: x.at(one), label: chart.xText(one) }));
  return chartFrame({ title, axis, xTicks, y }, [
    ...places.flatMap((line, at) => lineText(line, y, COLOURS[at] ?? GREY)),
    ...endLabels(lines, places),
  ]);
}

interface Frame extends Pick<Chart, 'title' | 'axis'> {
  readonly xTicks: readonly { readonly x: number; readonly label: string }[];
  readonly y: Scale;
}

/** An SVG document with a title and axes around the elements of `content`. */
export function chartFrame({ title, axis, xTicks, y }: Frame, content: readonly string[]): string {
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${WIDTH}" height="${HEIGHT}"` +
      ` viewBox="0 0 ${WIDTH} ${HEIGHT}" role="img" aria-label="${escaped(title)}, by ${escaped(axis)}"` +
      ` font-family="system-ui, sans-serif" font-size="12" fill="${GREY}">`,
    text({ x: 8, y: 20 }, title, 'font-weight="600" font-size="14"'),
    ...y.ticks.map((tick) => gridLine(y.at(tick), shortNumber(tick))),
    ...xTicks.map(({ x, label }) =>
      text({ x, y: PLOT.bottom + 18 }, label, 'text-anchor="middle"'),
    ),
    text(
      { x: (PLOT.left + PLOT.right) / 2, y: HEIGHT - 8 },
      axis,
      'text-anchor="middle" font-style="italic"',
    ),
    ...content,
    '</svg>',
    '',
  ].join('\n');
}

function gridLine(y: number, label: string): string {
  const line = `x1="${PLOT.left}" x2="${PLOT.right}" y1="${round(y)}" y2="${round(y)}"`;
  return [
    `<line ${line} stroke="${GREY}" stroke-opacity="0.25"/>`,
    text({ x: PLOT.left - 8, y: y + 4 }, label, 'text-anchor="end"'),
  ].join('');
}

/** Medians as a line; from the least to the greatest value of each point a thin stroke. */
function lineText(places: readonly Place[], { at }: Scale, colour: string): string[] {
  const path = places.map(({ x, y }) => `${round(x)},${round(y)}`).join(' ');
  return [
    `<g stroke="${colour}" fill="none">`,
    `<polyline points="${path}" stroke-width="2" stroke-linejoin="round"/>`,
    ...places.map(({ x, value }) => {
      const [top, bottom] = [round(at(value.max)), round(at(value.min))];
      return `<line x1="${round(x)}" x2="${round(x)}" y1="${top}" y2="${bottom}"/>`;
    }),
    ...places.map(
      ({ x, y }) => `<circle cx="${round(x)}" cy="${round(y)}" r="3" fill="${colour}"/>`,
    ),
    '</g>',
  ];
}

/** Name and last value of each line at its end, one above the other where they would meet. */
function endLabels(lines: readonly Line[], places: readonly (readonly Place[])[]): string[] {
  const ends = lines
    .flatMap(({ name }, at) => {
      const end = places[at]?.at(-1);
      return end === undefined ? [] : [{ name, at, ...end }];
    })
    .sort((one, other) => one.y - other.y);
  let lowest = Number.NEGATIVE_INFINITY;
  return ends.map(({ name, at, x, y, value }) => {
    lowest = Math.max(y, lowest + LABEL_HEIGHT);
    const label = `${name} ${shortNumber(value.median)}`;
    const style = `fill="${COLOURS[at] ?? GREY}" font-weight="600"`;
    return text({ x: x + 10, y: lowest + 4 }, label, style);
  });
}

export function text(
  place: { readonly x: number; readonly y: number },
  content: string,
  style: string,
) {
  return `<text x="${round(place.x)}" y="${round(place.y)}" ${style}>${escaped(content)}</text>`;
}

export function round(pixels: number): string {
  return String(Number(pixels.toFixed(1)));
}

const ENTITIES: Readonly<Record<string, string>> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&quot;',
};

function escaped(content: string): string {
  return content.replaceAll(/[&<>"]/g, (character) => ENTITIES[character] ?? character);
}
