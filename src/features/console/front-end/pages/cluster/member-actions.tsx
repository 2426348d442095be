/** The actions on a member, and on alarms. */
import { ArrowUp, ChartLine, Crown, Replace, Stethoscope, Terminal, Trash, Wrench } from 'lucide';
import { call } from '../../api/calls.ts';
import { etcdctl, etcdutl } from '../../api/commands.ts';
import { mayAdminister, session } from '../../api/session.ts';
import { idText } from '../../bytes/text.ts';
import { go } from '../../frame/route.ts';
import type { Action, ActionList } from '../../parts/actions.ts';
import { Command } from '../../parts/command.tsx';
import { ask } from '../../parts/dialog.tsx';
import { notify } from '../../parts/notice.tsx';
import { t } from '../../texts/texts.ts';
import { type ClusterFacts, nameOf, type ShownMember } from './cluster-facts.ts';
import { quorumOf } from './quorum.ts';

const DEACTIVATE = 2;
const ALARM_TYPES = { NOSPACE: 1, CORRUPT: 2 } as const;
type AlarmName = keyof typeof ALARM_TYPES;

export async function disarm(name: AlarmName): Promise<void> {
  const { alarms } = await call('Members', {});
  for (const { member } of alarms.filter((alarm) => alarm.name === name))
    await call('Alarm', { action: DEACTIVATE, memberID: member, alarm: ALARM_TYPES[name] });
}

/** `etcdctl alarm disarm` clears every alarm, so it is equivalent only if there is no other kind. */
export function disarmCommand(name: AlarmName, { alarms }: ClusterFacts): string | undefined {
  return alarms.every((alarm) => alarm.name === name) ? etcdctl('alarm disarm') : undefined;
}

function askToLead(member: ShownMember, { members, leader }: ClusterFacts): void {
  const leaderUrls = members.find(({ id }) => id === leader)?.clientUrls ?? [];
  ask({
    title: t.makeLeaderTitle(nameOf(member)),
    body: <p>{t.makeLeaderMeans}</p>,
    action: t.makeLeader,
    command: etcdctl('move-leader', [idText(member.id)], leaderUrls),
    run: () => call('MakeLeader', member),
  });
}

function askToPromote(member: ShownMember): void {
  ask({
    title: t.promoteTitle(nameOf(member)),
    body: <p>{t.promoteMeans}</p>,
    action: t.promote,
    command: etcdctl('member promote', [idText(member.id)]),
    run: () => call('MemberPromote', { ID: member.id }),
  });
}

function askToDefragment(member: ShownMember): void {
  ask({
    title: t.defragmentTitle(nameOf(member)),
    body: <p>{t.defragmentMeans}</p>,
    action: t.defragment,
    command: etcdctl('defrag', [], member.clientUrls.slice(0, 1)),
    run: () => call('DefragmentMember', member).then(() => notify(t.defragmented(nameOf(member)))),
  });
}

function askToRemove(member: ShownMember, { members }: ClusterFacts): void {
  const title = t.removeTitle(nameOf(member));
  const after = quorumOf(members.filter(({ id }) => id !== member.id));
  if (after.up < after.needed)
    return ask({ title, body: <p class="box bad">{t.removeRefused(after.up, after.voters)}</p> });
  ask({
    title,
    body: (
      <>
        <p>{t.removeMeans}</p>
        {!member.isLearner && (
          <p>{t.afterRemoval(after.voters, Math.max(0, after.synced - after.needed))}</p>
        )}
        {member.id === session().member && <p class="box warn">{t.removesSelf}</p>}
      </>
    ),
    word: nameOf(member),
    action: t.remove,
    isDanger: true,
    command: etcdctl('member remove', [idText(member.id)]),
    run: () => call('MemberRemove', { ID: member.id }),
  });
}

export function showTroubleshooting(member: ShownMember): void {
  const { clientUrls, peerUrls } = member;
  const body = (
    <>
      <dl>
        <dt>{t.memberId}</dt>
        <dd>
          <code>{idText(member.id)}</code>
        </dd>
        <dt>{t.peerUrls}</dt>
        <dd>
          <code>{peerUrls.join(' ')}</code>
        </dd>
      </dl>
      <ol>
        {t.troubleshootSteps.map((step) => (
          <li>{step}</li>
        ))}
      </ol>
      <Command line={etcdctl('endpoint status', [], clientUrls)} />
    </>
  );
  ask({ title: t.troubleshootTitle(nameOf(member)), body });
}

function showReplacement(member: ShownMember): void {
  const command = etcdutl('member replace', [idText(member.id)]);
  ask({ title: t.replaceTitle(nameOf(member)), body: <p>{t.replaceMeans}</p>, command });
}

/** Available until a learner has first started, and published its name. */
function startAction(member: ShownMember, cluster: ClusterFacts): Action | false {
  const run = async () => (await import('./add-learner.tsx')).showStartCommand(member, cluster);
  return (
    member.isLearner && member.name === '' && { label: t.learner.startCommand, icon: Terminal, run }
  );
}

export function memberActions(member: ShownMember, cluster: ClusterFacts): ActionList {
  const { id, isLearner, isConnected, facts } = member;
  // The leader is asked with a peer request that etcd does not have.
  const canHandOver = cluster.members.some(
    (one) => one.id === cluster.leader && one.facts !== undefined,
  );
  const administration: ActionList = [
    facts !== undefined && {
      label: t.defragment,
      icon: Wrench,
      run: () => askToDefragment(member),
    },
    isConnected &&
      !isLearner &&
      id !== cluster.leader &&
      canHandOver && {
        label: t.makeLeader,
        icon: Crown,
        run: () => askToLead(member, cluster),
      },
    isConnected &&
      isLearner && { label: t.promote, icon: ArrowUp, run: () => askToPromote(member) },
    !isConnected && { label: t.replace, icon: Replace, run: () => showReplacement(member) },
    { label: t.remove, icon: Trash, isDanger: true, run: () => askToRemove(member, cluster) },
  ];
  return [
    startAction(member, cluster),
    !isConnected && {
      label: t.troubleshoot,
      icon: Stethoscope,
      run: () => showTroubleshooting(member),
    },
    facts !== undefined && {
      label: t.seeCharts,
      icon: ChartLine,
      run: () => go('charts', { item: idText(id) }),
    },
    ...(mayAdminister() ? administration : []),
  ];
}
