/** Is the cluster well? */
import { call } from '../../api/calls.ts';
import { valuesOf } from '../../api/series.ts';
import { mayAdminister, session } from '../../api/session.ts';
import { useLoad } from '../../api/use-load.ts';
import { shown } from '../../bytes/text.ts';
import { href } from '../../frame/route.ts';
import { Table } from '../../parts/controls.tsx';
import { ForRoot, Loaded } from '../../parts/states.tsx';
import { brief, count, millis, percent, size } from '../../texts/numbers.ts';
import { t } from '../../texts/texts.ts';
import { type ClusterFacts, MemberActions, nameOf, type ShownMember } from './member-actions.tsx';
import { Verdict } from './troubles.tsx';

export function ClusterPage() {
  const load = useLoad((stop) => call('Members', {}, stop), [], 3000);
  const heads = [
    t.member,
    t.role,
    t.behind,
    t.sizeOfQuota,
    t.diskP99,
    t.version,
    ...(mayAdminister() ? [t.action] : []),
  ];
  return (
    <Loaded of={load}>
      {(cluster) => (
        <>
          <Verdict cluster={cluster} />
          <section class="box">
            <Table label={t.allMembers} heads={heads}>
              {cluster.members
                .toSorted((a, b) => a.name.localeCompare(b.name))
                .map((member) => (
                  <Row key={String(member.id)} member={member} cluster={cluster} />
                ))}
            </Table>
          </section>
          <section class="box">
            <h2>{t.periods.hour}</h2>
            <LastHour />
          </section>
          <ForRoot what={t.space}>
            <section class="box">
              <h2>{t.space}</h2>
              <Space cluster={cluster} />
            </section>
          </ForRoot>
        </>
      )}
    </Loaded>
  );
}

function Row({ member, cluster }: { member: ShownMember; cluster: ClusterFacts }) {
  const { id, facts, behind, isLearner, isConnected } = member;
  const role = (id === cluster.leader && 'leader') || (isLearner && 'learner') || 'follower';
  return (
    <tr>
      <th scope="row">
        <code title={member.peerUrls.join(' ')}>{nameOf(member)}</code>{' '}
        {id === session().member && <small>{t.thisOne}</small>}
      </th>
      <td>{t.memberRoles[isConnected ? role : 'silent']}</td>
      <td>{behind < 0 || role === 'leader' ? '–' : count(behind)}</td>
      {facts === undefined ? (
        <td colSpan={3} class="quiet">
          {t.notKnown}
        </td>
      ) : (
        <>
          <td>
            {facts.quota < 0 ? (
              size(facts.size)
            ) : (
              <>
                <progress aria-label={t.sizeOfQuota} value={facts.size} max={facts.quota} />{' '}
                {t.partOf(facts.size, facts.quota)}
              </>
            )}
          </td>
          <td>
            <data>{facts.syncP99Us === 0 ? '–' : millis(facts.syncP99Us / 1000)}</data>
          </td>
          <td>{facts.version}</td>
        </>
      )}
      {mayAdminister() && (
        <td>
          <MemberActions member={member} cluster={cluster} />
        </td>
      )}
    </tr>
  );
}

function LastHour() {
  const load = useLoad((stop) => call('Series', { member: session().member }, stop), [], 5000);
  return (
    <Loaded of={load}>
      {(series) => (
        <div class="sparks">
          {(['puts', 'reads', 'slow', 'watchers'] as const).map((name) => {
            const values = valuesOf(series, name);
            const top = Math.max(1, ...values);
            const points = values.map(
              (value, at) =>
                `${(100 * at) / Math.max(1, values.length - 1)},${29 - (28 * value) / top}`,
            );
            return (
              <a href={href('charts')}>
                <small>{t.measures[name]}</small>
                <data>{values.length === 0 ? '–' : brief(values.at(-1) ?? 0)}</data>
                <svg viewBox="0 0 100 30" preserveAspectRatio="none" aria-hidden="true">
                  <polyline points={points.join(' ')} />
                </svg>
              </a>
            );
          })}
        </div>
      )}
    </Loaded>
  );
}

function Space({ cluster }: { cluster: ClusterFacts }) {
  const load = useLoad((stop) => call('Sizes', {}, stop), []);
  const own = cluster.members.find(({ id }) => id === session().member)?.facts;
  const free = own === undefined ? 0 : own.size - own.sizeInUse;
  return (
    <Loaded of={load}>
      {({ shares, liveBytes, historyBytes }) => {
        const all = liveBytes + historyBytes + free;
        if (all === 0) return <a href={href('keys')}>{t.noKeys}</a>;
        const rows = [
          ...shares.map(({ prefix, isRest, bytes }) => ({
            bytes,
            to: href('keys', { folder: prefix }),
            name:
              isRest || prefix === '' ? t.otherKeys(shown(prefix)) : <code>{shown(prefix)}</code>,
          })),
          { bytes: historyBytes, to: href('care'), name: t.history },
          { bytes: free, to: href('care'), name: t.freeable },
        ];
        return (
          <Table label={t.space} heads={[t.what, t.size, t.share]}>
            {rows
              .filter(({ bytes }) => bytes > 0)
              .sort((a, b) => b.bytes - a.bytes)
              .map(({ name, to, bytes }) => (
                <tr>
                  <td>
                    <a href={to}>{name}</a>
                  </td>
                  <td>
                    <data>{size(bytes)}</data>
                  </td>
                  <td>
                    <progress aria-label={t.share} value={bytes} max={all} /> {percent(bytes / all)}
                  </td>
                </tr>
              ))}
          </Table>
        );
      }}
    </Loaded>
  );
}
