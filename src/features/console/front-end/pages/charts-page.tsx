/** Charts of the metrics that the members record themselves, with their current values. */
import { ChartLine, Copy, Table2 } from 'lucide';
import { useEffect, useRef, useState } from 'preact/hooks';
import { call } from '../api/calls.ts';
import { valuesOf } from '../api/series.ts';
import { session } from '../api/session.ts';
import { useLoad } from '../api/use-load.ts';
import type { Answered } from '../api/wire.ts';
import { idText } from '../bytes/text.ts';
import { go, route } from '../frame/route.ts';
import { settings } from '../frame/settings.ts';
import { writeClipboard } from '../parts/command.tsx';
import { Choice, Table } from '../parts/controls.tsx';
import { Menu } from '../parts/menu.tsx';
import { notify } from '../parts/notice.tsx';
import type { Lines, mountPlot } from '../parts/plot.ts';
import { Empty, Failure, Loaded } from '../parts/states.tsx';
import { brief, clockTime, millis, size } from '../texts/numbers.ts';
import { t } from '../texts/texts.ts';
import { nameOf } from './cluster/cluster-facts.ts';

const COLOURS = ['accent', 'warn', 'good', 'violet', 'text'];

const p99 = (name: string): string =>
  `histogram_quantile(0.99, sum by (instance, le) (rate(${name}_bucket[5m])))`;

const CHARTS = [
  {
    name: 'writes',
    measures: ['puts', 'deletes'],
    format: brief,
    query: 'rate(etcd_mvcc_put_total[5m])',
  },
  {
    name: 'reads',
    measures: ['reads', 'events'],
    format: brief,
    query: 'rate(etcd_mvcc_range_total[5m])',
  },
  {
    name: 'latency',
    measures: ['p99', 'p50'],
    format: millis,
    query: p99('etcd_server_request_duration_seconds'),
  },
  {
    name: 'disk',
    measures: ['sync', 'commit'],
    format: millis,
    query: p99('etcd_disk_wal_fsync_duration_seconds'),
  },
  {
    name: 'size',
    measures: ['size', 'inUse'],
    format: size,
    query: 'etcd_mvcc_db_total_size_in_bytes',
  },
  { name: 'memory', measures: ['memory'], format: size, query: 'process_resident_memory_bytes' },
  {
    name: 'connections',
    measures: ['watchers', 'connections'],
    format: brief,
    query: 'etcd_debugging_mvcc_watcher_total',
  },
  {
    name: 'raft',
    measures: ['pending', 'elections'],
    format: brief,
    query: 'etcd_server_proposals_pending',
  },
  { name: 'tolerance', measures: ['spare'], format: brief, query: 'etcd_ts_spare_voters' },
] as const;

type ChartKind = (typeof CHARTS)[number];
type Recorded = Answered<'Series'> & { readonly name: string };

/** `who` is a member ID or `all`. For `all`, a member that does not respond has no samples. */
async function readSeries(who: string, isDay: boolean, stop: AbortSignal): Promise<Recorded[]> {
  if (who !== 'all')
    return [{ name: '', ...(await call('Series', { member: BigInt(`0x${who}`), isDay }, stop)) }];
  const { members } = await call('Members', {}, stop);
  const none = { endMs: 0, stepMs: 0, measures: [] };
  return Promise.all(
    members
      .toSorted((a, b) => a.name.localeCompare(b.name))
      .map(async (one) => ({
        name: nameOf(one),
        ...(one.facts === undefined
          ? none
          : await call('Series', { member: one.id, isDay }, stop).catch(() => none)),
      })),
  );
}

export function ChartsPage() {
  const { item } = route.value;
  const who = /^(?:all|[\da-f]{1,16})$/.test(item) ? item : idText(session().member);
  const [span, setSpan] = useState('hour');
  const members =
    useLoad((stop) => call('Members', {}, stop), [], 30_000).result?.data.members ?? [];
  const load = useLoad((stop) => readSeries(who, span === 'day', stop), [who, span], 5000);
  const names = Object.fromEntries(
    [
      [idText(session().member), session().memberName] as const,
      ...members.map((one) => [idText(one.id), nameOf(one)] as const),
    ].sort(([, a], [, b]) => a.localeCompare(b)),
  );
  const all = load.result?.data ?? [];
  const sampled = all.filter((one) => valuesOf(one, 'puts').length > 1);
  const missing = all.filter((one) => !sampled.includes(one)).map(({ name }) => name);
  return (
    <>
      <div class="bar">
        <Choice
          key={who}
          label={t.member}
          value={who}
          options={{ ...names, all: t.allMembers }}
          onChoice={(id) => go('charts', { item: id })}
        />
        <Choice label={t.period} options={t.periods} onChoice={setSpan} />
        {sampled.length > 0 && missing.length > 0 && (
          <span class="tag warn">{t.noSamplesOf(missing)}</span>
        )}
      </div>
      <Loaded of={load}>
        {() =>
          sampled.length === 0 ? (
            <section class="box">
              <Empty icon={ChartLine} text={t.nothingRecorded} />
            </section>
          ) : (
            <div class="chart-grid">
              {CHARTS.map((chart) => (
                <Chart chart={chart} lines={linesOf(chart, sampled)} />
              ))}
            </div>
          )
        }
      </Loaded>
    </>
  );
}

/** Members sample at the same interval, so their newest values are drawn at the same time. */
function linesOf({ measures, format }: ChartKind, all: readonly Recorded[]): Lines {
  const length = Math.max(...all.map((one) => valuesOf(one, 'puts').length));
  const { endMs = 0, stepMs = 0 } = all[0] ?? {};
  const timesMs = Array.from({ length }, (_, at) => endMs - (length - 1 - at) * stepMs);
  const lines = all.flatMap((one, memberAt) =>
    measures.map((measure, measureAt) => {
      const values = valuesOf(one, measure);
      return {
        label: `${one.name} ${t.measures[measure]}`.trim(),
        colour: COLOURS[(all.length > 1 ? memberAt : measureAt) % COLOURS.length] ?? '',
        isDashed: measureAt > 0,
        values: timesMs.map((_, at) => values[at - length + values.length] ?? null),
      };
    }),
  );
  return { timesMs, lines, format };
}

function Chart({ chart, lines }: { chart: ChartKind; lines: Lines }) {
  const [isTable, setTable] = useState(false);
  const [cursor, setCursor] = useState<number>();
  const title = t.charts[chart.name];
  // A latency of zero means that nothing completed in that interval.
  const textOf = (value: number | null | undefined): string =>
    typeof value === 'number' && (value > 0 || chart.format !== millis) ? chart.format(value) : '–';
  const row = (timeMs: number, at: number) => (
    <tr>
      <td>
        <time>{clockTime(timeMs)}</time>
      </td>
      {lines.lines.map(({ values }) => (
        <td>{textOf(values[at])}</td>
      ))}
    </tr>
  );
  const actions = [
    {
      label: isTable ? t.asChart : t.asTable,
      icon: isTable ? ChartLine : Table2,
      run: () => setTable(!isTable),
    },
    {
      label: t.copyQuery,
      icon: Copy,
      run: async () => (await writeClipboard(chart.query)) && notify(t.copied),
    },
  ];
  return (
    <section class="box" aria-label={title}>
      <div class="head">
        <h2>{title}</h2>
        {cursor !== undefined && <time class="quiet">{clockTime(lines.timesMs[cursor] ?? 0)}</time>}
        <Menu subject={title} of={actions} />
      </div>
      {isTable ? (
        <Table label={title} heads={[t.time, ...lines.lines.map(({ label }) => label)]}>
          {lines.timesMs.map(row).reverse()}
        </Table>
      ) : (
        <Plot title={title} lines={lines} onCursor={setCursor} />
      )}
      <ul class="legend">
        {lines.lines.map(({ label, colour, isDashed, values }) => (
          <li>
            <i style={{ borderTop: `2px ${isDashed ? 'dashed' : 'solid'} var(--${colour})` }} />
            <span>{label}</span>
            <data>{textOf(values.at(cursor ?? -1))}</data>
          </li>
        ))}
      </ul>
    </section>
  );
}

function Plot({
  title,
  lines,
  onCursor,
}: {
  title: string;
  lines: Lines;
  onCursor: (at: number | undefined) => void;
}) {
  const host = useRef<HTMLDivElement>(null);
  const plot = useRef<ReturnType<typeof mountPlot> | undefined>(undefined);
  const { result, error } = useLoad(() => import('../parts/plot.ts'), []);
  const mountedFor = [
    result?.data,
    lines.lines.map(({ label }) => label).join(),
    settings.value.theme,
  ];
  useEffect(() => {
    if (host.current !== null) plot.current = result?.data.mountPlot(host.current, lines, onCursor);
    return plot.current?.remove;
  }, mountedFor);
  useEffect(() => plot.current?.show(lines), [...mountedFor, lines]);
  return (
    <>
      <Failure error={error} />
      <div class="plot" ref={host} role="img" aria-label={title} />
    </>
  );
}
