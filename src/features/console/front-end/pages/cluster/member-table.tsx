import { useMemo } from 'preact/hooks';
import { isStale } from '../../api/freshness.ts';
import { nowMs, session } from '../../api/session.ts';
import { idText } from '../../bytes/text.ts';
import { SEVERITY_ICONS } from '../../parts/callout.tsx';
import { Table } from '../../parts/controls.tsx';
import { Icon } from '../../parts/icon.tsx';
import { Menu } from '../../parts/menu.tsx';
import { count, millis, size } from '../../texts/numbers.ts';
import { t } from '../../texts/texts.ts';
import { type ClusterFacts, nameOf, type ShownMember } from './cluster-facts.ts';
import { memberActions } from './member-actions.tsx';

export function MemberTable({ cluster }: { cluster: ClusterFacts }) {
  const heads = [
    t.member,
    t.status,
    t.role,
    t.behind,
    t.sizeOfQuota,
    t.diskP99,
    t.version,
    t.actions,
  ];
  return (
    <div class="members">
      <Table label={t.members} heads={heads}>
        {cluster.members
          .toSorted((a, b) => a.name.localeCompare(b.name))
          .map((member) => (
            <Row key={String(member.id)} member={member} cluster={cluster} />
          ))}
      </Table>
    </div>
  );
}

function Status({
  member: { isConnected, isSynced, isLearner, name, clientUrls, downMs, isDownSinceStart },
  hasLeader,
}: {
  member: ShownMember;
  hasLeader: boolean;
}) {
  const sinceMs = useMemo(() => nowMs() - downMs, [downMs]);
  // Without a leader no member counts as synced.
  const connected = isSynced || !hasLeader ? 'good' : 'warn';
  const severity = (isStale.value && 'unknown') || (isConnected && connected) || 'bad';
  const texts = {
    unknown: t.notKnown,
    good: t.up,
    warn: t.notSynced,
    // A learner may run without a client URL.
    bad: clientUrls.length > 0 || (isLearner && name !== '') ? t.down : t.notStarted,
  };
  return (
    <>
      <span class={`state ${severity}-text`}>
        <Icon of={SEVERITY_ICONS[severity]} />
        {texts[severity]}
      </span>{' '}
      {severity === 'bad' && (
        <small>{isDownSinceStart ? t.downAtLeast(downMs) : t.downSince(sinceMs, downMs)}</small>
      )}
    </>
  );
}

function roleOf({ id, isLearner, isConnected }: ShownMember, { leader }: ClusterFacts): string {
  if (isLearner) return t.memberRoles.learner;
  if (!isConnected || leader === 0n) return t.memberRoles.voter;
  return t.memberRoles[id === leader ? 'leader' : 'follower'];
}

function versionOf({ facts, error }: ShownMember): string {
  if (facts === undefined) return error === '' ? t.runsEtcd : '–';
  return facts.productVersion;
}

function Usage({ facts }: Pick<ShownMember, 'facts'>) {
  if (facts === undefined) return '–';
  if (facts.quota < 0) return size(facts.size);
  return (
    <>
      <progress aria-label={t.sizeOfQuota} value={facts.size} max={facts.quota} />{' '}
      {t.partOf(facts.size, facts.quota)}
    </>
  );
}

function Row({ member, cluster }: { member: ShownMember; cluster: ClusterFacts }) {
  const { id, facts, behind, isConnected } = member;
  const syncP99Us = facts?.syncP99Us ?? 0;
  const priority = facts?.leaderPriority ?? 0;
  const hasLag = behind >= 0 && cluster.leader !== 0n && id !== cluster.leader;
  return (
    <tr class={isConnected ? '' : 'down'}>
      <th scope="row">
        <code title={`${idText(id)} ${member.peerUrls.join(' ')}`}>{nameOf(member)}</code>{' '}
        {id === session().member && <small>{t.thisOne}</small>}
      </th>
      <td>
        <Status member={member} hasLeader={cluster.leader !== 0n} />
      </td>
      <td data-label={t.role}>
        {roleOf(member, cluster)}
        {priority !== 0 && <small> {t.leaderPriority(priority)}</small>}
      </td>
      <td data-label={t.behind}>{hasLag ? count(behind) : '–'}</td>
      <td data-label={t.sizeOfQuota}>
        <Usage facts={facts} />
      </td>
      <td data-label={t.diskP99}>
        <data>{syncP99Us === 0 ? '–' : millis(syncP99Us / 1000)}</data>
      </td>
      <td data-label={t.version}>{versionOf(member)}</td>
      <td class="end">
        <Menu subject={nameOf(member)} of={memberActions(member, cluster)} />
      </td>
    </tr>
  );
}
