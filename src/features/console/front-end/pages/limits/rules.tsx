/** The quotas and rate limits of all members, with their use and rejections. */
import { session } from '../../api/session.ts';
import type { Answered } from '../../api/wire.ts';
import { visible } from '../../bytes/text.ts';
import { Table } from '../../parts/controls.tsx';
import { brief, count, percent, size } from '../../texts/numbers.ts';
import { t } from '../../texts/texts.ts';
import { NotAsked } from '../clients/client-table.tsx';

type Listing = Answered<'ListLimits'>;
type Rule = Listing['rows'][number];

/** As in the alert for a quota. */
const NEARLY_FULL = 0.8;

function Measure({ of, historyBytes }: { of: Rule['measures'][number]; historyBytes: number }) {
  const { name } = of;
  const amount = name.includes('bytes') ? size : name.startsWith('max-') ? count : brief;
  const [used, limit, isHidden] = [Number(of.used), Number(of.limit), of.used === ''];
  const share = used / limit;
  return (
    <div>
      <code>{name}</code>{' '}
      <data>{t.limits.usedOf(isHidden ? t.limits.hidden : amount(used), amount(limit))}</data>{' '}
      {!isHidden && (
        <>
          <progress aria-label={t.limits.use} value={used} max={limit} />{' '}
          <data class={share >= NEARLY_FULL ? 'bad-text' : undefined}>{percent(share)}</data>
        </>
      )}
      {name === 'max-bytes' && historyBytes > 0 && (
        <small class="line">{t.limits.history(size(historyBytes))}</small>
      )}
    </div>
  );
}

function Row({ rule }: { rule: Rule }) {
  return (
    <tr>
      <th scope="row" class="wraps">
        <data class="line">{visible(rule.name)}</data>
        {rule.settings.map(({ key, value }) => (
          <code class="line">{`${key}: ${visible(value)}`}</code>
        ))}
      </th>
      <td class="wraps" data-label={t.limits.use}>
        {rule.measures.map((measure) => (
          <Measure of={measure} historyBytes={rule.historyBytes} />
        ))}
        {rule.isCounting && <small class="line">{t.limits.counting}</small>}
      </td>
      <td data-label={t.limits.rejected}>
        {rule.hidesRejections ? t.limits.hidden : <data>{count(rule.rejected)}</data>}
        {rule.reported > 0 && <small class="line">{t.limits.reported(rule.reported)}</small>}
      </td>
      <td class="wraps" data-label={t.limits.members}>
        <code>{rule.members.map(({ name }) => visible(name)).join(', ')}</code>
      </td>
    </tr>
  );
}

function Rules({ rows }: Pick<Listing, 'rows'>) {
  const { isRoot } = session();
  const { limits } = t;
  if (rows.length === 0 && !isRoot) return <p>{limits.noneForUser}</p>;
  if (rows.length === 0)
    return (
      <p>
        {limits.none} {limits.noneMeans} <code>--limits-file</code>
      </p>
    );
  return (
    <>
      <Table
        label={t.pages.limits}
        heads={[limits.rule, limits.use, limits.rejected, limits.members]}
      >
        {rows.map((rule) => (
          <Row rule={rule} />
        ))}
      </Table>
      <p class="quiet">
        {limits.means} {isRoot ? limits.meansForRoot : limits.meansForUser}
      </p>
    </>
  );
}

export function LimitList({ rows, rulesDiffer, notAsked }: Listing) {
  return (
    <section class="box cards">
      {rulesDiffer && <p class="box warn">{t.limits.differ}</p>}
      <Rules rows={rows} />
      <NotAsked members={notAsked} />
    </section>
  );
}
