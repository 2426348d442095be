/** A breakdown of the space used by this member's database. */
import { call } from '../../api/calls.ts';
import { nowMs, session } from '../../api/session.ts';
import { useLoad } from '../../api/use-load.ts';
import type { Answered } from '../../api/wire.ts';
import { shown } from '../../bytes/text.ts';
import { href } from '../../frame/route.ts';
import { Table } from '../../parts/controls.tsx';
import { Loaded } from '../../parts/states.tsx';
import { percent, size } from '../../texts/numbers.ts';
import { t } from '../../texts/texts.ts';
import type { ClusterFacts } from './cluster-facts.ts';

export function SpaceUsage({ cluster }: { cluster: ClusterFacts }) {
  const load = useLoad((stop) => call('Sizes', {}, stop), [cluster.alarms.length], 10_000);
  const { size: total = 0, sizeInUse = 0 } =
    cluster.members.find(({ id }) => id === session().member)?.facts ?? {};
  return (
    <section class="box">
      <div class="head">
        <h2>{t.space}</h2>
        {load.result !== undefined && (
          <small>{t.measured(nowMs() - load.result.data.timeMs)}</small>
        )}
        <a href={href('usage')}>{t.usage.see}</a>
      </div>
      <Loaded of={load}>
        {(sizes) => <Shares sizes={sizes} total={total} free={total - sizeInUse} />}
      </Loaded>
    </section>
  );
}

/** The rows add up to at least the database size that the quota is compared with. */
function Shares({ sizes, total, free }: { sizes: Answered<'Sizes'>; total: number; free: number }) {
  const { shares, liveBytes, historyBytes } = sizes;
  const all = Math.max(total, liveBytes + historyBytes + free);
  const rows = [
    ...shares.map(({ prefix, isRest, bytes }) => ({
      bytes,
      to: href('keys', { folder: prefix }),
      name: isRest || prefix === '' ? t.otherKeys(shown(prefix)) : <code>{shown(prefix)}</code>,
    })),
    { bytes: historyBytes, to: href('care'), name: t.history },
    { bytes: free, to: href('care'), name: t.freeable },
  ].filter(({ bytes }) => bytes > 0);
  const rest = all - rows.reduce((sum, { bytes }) => sum + bytes, 0);
  return (
    <Table label={t.space} heads={[t.what, t.size, t.share]}>
      {[
        ...rows,
        ...(rest > 0 || rows.length === 0
          ? [{ bytes: rest, to: undefined, name: t.otherData }]
          : []),
      ]
        .sort((a, b) => b.bytes - a.bytes)
        .map(({ name, to, bytes }) => (
          <tr>
            <td class="wraps">{to === undefined ? name : <a href={to}>{name}</a>}</td>
            <td>
              <data>{size(bytes)}</data>
            </td>
            <td>
              <progress aria-label={t.share} value={bytes} max={all} />{' '}
              {percent(bytes / Math.max(1, all))}
            </td>
          </tr>
        ))}
    </Table>
  );
}
