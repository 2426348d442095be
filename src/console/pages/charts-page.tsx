/** Eight charts on one time line, of what the members have recorded themselves. */
import { useEffect, useRef, useState } from 'preact/hooks';
import { call } from '../api/calls.ts';
import { valuesOf } from '../api/series.ts';
import { session } from '../api/session.ts';
import { useLoad } from '../api/use-load.ts';
import type { Answered } from '../api/wire.ts';
import { Button, Choice, copy, Table } from '../parts/controls.tsx';
import type { Lines, mountPlot } from '../parts/plot.ts';
import { Failure, Loaded } from '../parts/states.tsx';
import { brief, clockTime, millis, size } from '../texts/numbers.ts';
import { t } from '../texts/texts.ts';
import { nameOf } from './cluster/member-actions.tsx';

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
] as const;

type ChartKind = (typeof CHARTS)[number];
type Recorded = Answered<'Series'> & { readonly name: string };

async function recorded(who: string, isDay: boolean, stop: AbortSignal): Promise<Recorded[]> {
  if (who !== 'all')
    return [{ name: '', ...(await call('Series', { member: BigInt(who), isDay }, stop)) }];
  const { members } = await call('Members', {}, stop);
  const answering = members.filter(({ facts }) => facts !== undefined);
  return Promise.all(
    answering.map(async (one) => ({
      name: nameOf(one),
      ...(await call('Series', { member: one.id, isDay }, stop)),
    })),
  );
}

export function ChartsPage() {
  const [who, setWho] = useState(String(session().member));
  const [span, setSpan] = useState('hour');
  const members = useLoad((stop) => call('Members', {}, stop), []).result?.data.members ?? [];
  const load = useLoad((stop) => recorded(who, span === 'day', stop), [who, span], 5000);
  const names = Object.fromEntries(members.map((one) => [String(one.id), nameOf(one)]));
  return (
    <>
      <div class="bar">
        <Choice
          label={t.member}
          value={who}
          options={{ ...names, all: t.allMembers }}
          onChoice={setWho}
        />
        <Choice label={t.period} options={t.periods} onChoice={setSpan} />
      </div>
      <Loaded of={load}>
        {(all) => {
          const some = all.filter((one) => valuesOf(one, 'puts').length > 1);
          if (some.length === 0) return <p class="box">{t.nothingRecorded}</p>;
          return CHARTS.map((chart) => <Chart chart={chart} lines={linesOf(chart, some)} />);
        }}
      </Loaded>
    </>
  );
}

/** Members sample at one pace, so their newest values are drawn at one time. */
function linesOf({ measures, format }: ChartKind, all: readonly Recorded[]): Lines {
  const length = Math.max(...all.map((one) => valuesOf(one, 'puts').length));
  const { endMs = 0, stepMs = 0 } = all[0] ?? {};
  const timesMs = Array.from({ length }, (_, at) => endMs - (length - 1 - at) * stepMs);
  const lines = all.flatMap((one) =>
    measures.map((measure) => {
      const values = valuesOf(one, measure);
      return {
        label: `${one.name} ${t.measures[measure]}`,
        values: timesMs.map((_, at) => values[at - length + values.length] ?? null),
      };
    }),
  );
  return { timesMs, lines, format };
}

function Chart({ chart, lines }: { chart: ChartKind; lines: Lines }) {
  const [isTable, setTable] = useState(false);
  const title = t.charts[chart.name];
  const row = (timeMs: number, at: number) => (
    <tr>
      <td>
        <time>{clockTime(timeMs)}</time>
      </td>
      {lines.lines.map(({ values }) => (
        <td>{typeof values[at] === 'number' ? chart.format(values[at]) : '–'}</td>
      ))}
    </tr>
  );
  return (
    <section class="box" aria-label={title}>
      <div class="head">
        <h2>{title}</h2>
        <Button isPressed={isTable} act={() => setTable(!isTable)}>
          {t.asTable}
        </Button>
        <Button act={() => copy(chart.query)}>{t.copyQuery}</Button>
      </div>
      {isTable ? (
        <Table label={title} heads={[t.time, ...lines.lines.map(({ label }) => label)]}>
          {lines.timesMs.map(row).reverse()}
        </Table>
      ) : (
        <Plot title={title} lines={lines} />
      )}
    </section>
  );
}

function Plot({ title, lines }: { title: string; lines: Lines }) {
  const host = useRef<HTMLDivElement>(null);
  const plot = useRef<ReturnType<typeof mountPlot>>();
  const { result, error } = useLoad(() => import('../parts/plot.ts'), []);
  useEffect(() => {
    if (host.current !== null) plot.current = result?.data.mountPlot(host.current, lines);
    return plot.current?.remove;
  }, [result?.data, lines.lines.map(({ label }) => label).join()]);
  useEffect(() => plot.current?.show(lines));
  return (
    <>
      <Failure error={error} />
      <div class="plot" ref={host} role="img" aria-label={title} />
    </>
  );
}
