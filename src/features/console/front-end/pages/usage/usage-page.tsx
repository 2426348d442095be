/** What fills this member's database: live data and history, by prefix. */
import { RefreshCw } from 'lucide';
import { call } from '../../api/calls.ts';
import { useLoad } from '../../api/use-load.ts';
import { type Bytes, shown } from '../../bytes/text.ts';
import { href, route } from '../../frame/route.ts';
import { Button, Table } from '../../parts/controls.tsx';
import { ForRoot, Loaded } from '../../parts/states.tsx';
import { brief, count, size } from '../../texts/numbers.ts';
import { t } from '../../texts/texts.ts';
import { linkOf, nameOf, type Report, type Row } from './usage-rows.ts';

export function UsagePage() {
  return (
    <ForRoot what={t.pages.usage}>
      <Usage prefix={route.value.item} />
    </ForRoot>
  );
}

/** A scan walks the whole index, so the page does not poll. */
function Usage({ prefix }: { prefix: Bytes }) {
  const load = useLoad(
    async (stop) => [await call('Usage', { prefix }, stop), await import('./icicle.tsx')] as const,
    [prefix],
  );
  return (
    <>
      <div class="head">
        <Ancestors prefix={prefix} />
        {load.result !== undefined && <small>{t.usage.measuredAt(load.result.timeMs)}</small>}
        <Button icon={RefreshCw} act={load.reload}>
          {t.usage.measureAgain}
        </Button>
      </div>
      <Loaded of={load}>
        {([report, { Icicle }]) => (
          <>
            <Parts report={report} />
            <section class="box">
              <h2>{t.usage.byPrefix}</h2>
              <p class="quiet">{t.usage.howToDescend}</p>
              <Icicle rows={report.rows} />
            </section>
            {report.mostHistory.length > 0 && (
              <section class="box">
                <h2>{t.usage.mostHistory}</h2>
                <Rows label={t.usage.mostHistory} rows={report.mostHistory} report={report} />
              </section>
            )}
            <section class="box">
              <h2>{t.usage.largest}</h2>
              <Rows label={t.usage.largest} rows={report.rows} report={report} />
              {report.recentMs > 0 && (
                <p class="quiet">{t.usage.period(report.recentMs, report.isBeforeAlarm)}</p>
              )}
            </section>
          </>
        )}
      </Loaded>
    </>
  );
}

function Ancestors({ prefix }: { prefix: Bytes }) {
  return (
    <nav class="ancestors spacer" aria-label={t.usage.ancestors}>
      <a href={href('usage')}>{t.allKeys}</a>
      {[...prefix.matchAll(/.[^/]*\/?/gs)].map(({ 0: part, index }) => (
        <a href={href('usage', { item: prefix.slice(0, index + part.length) })}>
          <code>{shown(part)}</code>
        </a>
      ))}
    </nav>
  );
}

/** The parts that add up to the database size. */
function Parts({ report }: { report: Report }) {
  const { liveBytes = 0, historyBytes = 0, name = '' } = report.rows[0] ?? {};
  const parts = (
    [
      ['live', liveBytes],
      ['history', historyBytes],
      ['outside', report.outsideBytes],
      ['free', report.freeBytes],
      ['overhead', report.overheadBytes],
    ] as const
  ).filter(([part]) => part !== 'outside' || name !== '');
  return (
    <section class="box">
      <div class="head">
        <h2>{t.usage.database(report.dbBytes, report.revision)}</h2>
        <a href={href('care')}>{t.reclaim}</a>
      </div>
      <div class="parts" aria-hidden>
        {parts.map(([part, bytes]) => (
          <i data-part={part} style={{ flexGrow: bytes }} />
        ))}
      </div>
      <ul class="part-names">
        {parts.map(([part, bytes]) => (
          <li>
            <i data-part={part} /> {t.usage.parts[part]} <data>{size(bytes)}</data>
          </li>
        ))}
      </ul>
      <p>
        {t.usage.wouldFree(report.compactableBytes, report.freeBytes)}{' '}
        {report.isCompacting && t.usage.compacting}
      </p>
    </section>
  );
}

function Rows({ label, rows, report }: { label: string; rows: readonly Row[]; report: Report }) {
  return (
    <Table label={label} heads={t.usage.columns}>
      {rows.map((row) => (
        <tr>
          <td class="wraps row-name">
            <div style={{ marginInlineStart: `${row.depth}rem` }}>
              {row.isRest || row === report.rows[0] ? (
                nameOf(row)
              ) : (
                <a href={linkOf(row)}>
                  <code>{nameOf(row)}</code>
                </a>
              )}
            </div>
          </td>
          {[
            count(row.keys),
            size(row.liveBytes),
            count(row.historyRevisions),
            size(row.historyBytes),
            report.recentMs > 0 ? brief((1000 * row.recentWrites) / report.recentMs) : '–',
          ].map((figure) => (
            <td>
              <data>{figure}</data>
            </td>
          ))}
        </tr>
      ))}
    </Table>
  );
}
