/** The `all-endpoints` results as bars: a row for each scenario, and a panel for each figure. */

import { type Summary, summarize } from '../statistics.ts';
import type { AllEndpointsResult, AllEndpointsTrial } from './scenarios/run-all-endpoints.ts';

const PANELS: readonly (readonly [string, (trial: AllEndpointsTrial) => number])[] = [
  ['failed calls', ({ failedPuts, failedGets }) => failedPuts + failedGets],
  ['slowest success, s', ({ slowestCallMs }) => Math.round(slowestCallMs) / 1000],
  ['slowest event, s', ({ slowestEventMs }) => Math.round(slowestEventMs) / 1000],
  ['lost leases', ({ lostLeases }) => lostLeases],
];
const TITLE = 'A Go client with all endpoints, while one of three members fails';
/** There is no background, so these must be readable on light and on dark pages. */
const GREY = '#7a828c';
const COLOURS = ['#c9731a', '#2f7fd6', '#2d9a5f', '#a864c4'] as const;
const LEFT = 170;
const TOP = 74;
const PANEL_WIDTH = 160;
const BAR_LENGTH_MAX = 112;
const BAR_PITCH = 13;
const ROW_GAP = 10;

/** An SVG of the last result of each scenario; undefined if there is none. */
export function allEndpointsChart(results: readonly object[]): string | undefined {
  const own = results.filter((one): one is AllEndpointsResult => 'scenario' in one);
  const rows = [...new Map(own.map((result) => [result.scenario, result])).values()];
  return rows.length === 0 ? undefined : chart(rows);
}

function chart(rows: readonly AllEndpointsResult[]): string {
  const names = [...new Set(rows.flatMap(({ servers }) => servers.map(({ server }) => server)))];
  const colourOf = (name: string): string => COLOURS[names.indexOf(name)] ?? GREY;
  const bars = Math.max(...rows.map(({ servers }) => servers.length));
  const rowY = (row: number): number => TOP + row * (bars * BAR_PITCH + ROW_GAP);
  const [width, height] = [LEFT + PANELS.length * PANEL_WIDTH, rowY(rows.length) + 16];
  const panels = PANELS.flatMap(([title, of], panel) => {
    const x = LEFT + panel * PANEL_WIDTH;
    const cells = rows.flatMap(({ servers }, row) =>
      servers.map(({ server, rounds }, at) => ({
        y: rowY(row) + at * BAR_PITCH,
        colour: colourOf(server),
        value: summarize(rounds.map(of)),
      })),
    );
    const unit = BAR_LENGTH_MAX / Math.max(1, ...cells.map(({ value }) => value.max));
    return [
      text({ x, y: TOP - 14 }, title, 'font-weight="600"'),
      ...cells.map((cell) => bar({ ...cell, x, unit })),
    ];
  });
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}"` +
      ` viewBox="0 0 ${width} ${height}" role="img" aria-label="${TITLE}"` +
      ` font-family="system-ui, sans-serif" font-size="12" fill="${GREY}">`,
    text({ x: 8, y: 20 }, TITLE, 'font-weight="600" font-size="14"'),
    ...names.map((name, at) =>
      text({ x: 8 + at * 90, y: 40 }, name, `fill="${colourOf(name)}" font-weight="600"`),
    ),
    ...rows.map(({ scenario }, row) =>
      text({ x: 8, y: rowY(row) + ((bars - 1) * BAR_PITCH) / 2 + 4 }, scenario, ''),
    ),
    ...panels,
    text({ x: LEFT, y: height - 8 }, 'bars: medians; lines: all trials', 'font-style="italic"'),
    '</svg>',
    '',
  ].join('\n');
}

/** `unit` is the length of the value 1. */
function bar(cell: { x: number; y: number; unit: number; colour: string; value: Summary }): string {
  const { x, y, unit, colour, value } = cell;
  const at = (amount: number): string => round(x + amount * unit);
  const label = { x: x + value.max * unit + 4, y: y + 4 };
  return [
    `<path d="M${x} ${y}H${at(value.median)}" stroke="${colour}" stroke-width="10" stroke-opacity="0.6"/>`,
    `<path d="M${at(value.min)} ${y}H${at(value.max)}" stroke="${colour}" stroke-width="1.5"/>`,
    text(label, String(Number(value.median.toPrecision(3))), `fill="${colour}" font-size="11"`),
  ].join('');
}

/** `content` is not escaped: it is a title, a number, or the name of a scenario or a server. */
function text({ x, y }: { x: number; y: number }, content: string, style: string): string {
  return `<text x="${round(x)}" y="${round(y)}" ${style}>${content}</text>`;
}

function round(pixels: number): string {
  return String(Number(pixels.toFixed(1)));
}
