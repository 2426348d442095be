/** The things that root can do to a member. */
import { call } from '../../api/calls.ts';
import type { Answered } from '../../api/wire.ts';
import { idText } from '../../bytes/text.ts';
import { Button, More } from '../../parts/controls.tsx';
import { ask } from '../../parts/dialog.tsx';
import { tell, tellChange } from '../../parts/notice.tsx';
import { t } from '../../texts/texts.ts';

export type ClusterFacts = Answered<'Members'>;
export type ShownMember = ClusterFacts['members'][number];

export function nameOf({ name, id }: ShownMember): string {
  return name || idText(id);
}

export function askToLead(member: ShownMember): void {
  ask({
    title: t.makeLeaderTitle(nameOf(member)),
    body: <p>{t.makeLeaderMeans}</p>,
    action: t.makeLeader,
    command: `etcdctl move-leader ${idText(member.id)}`,
    run: () => call('MakeLeader', member),
  });
}

export function askToRemove(member: ShownMember, { members }: ClusterFacts): void {
  const title = t.removeTitle(nameOf(member));
  const voters = members.filter(({ id, isLearner }) => id !== member.id && !isLearner);
  const working = voters.filter(({ isConnected }) => isConnected).length;
  if (2 * working <= voters.length)
    return ask({ title, body: <p class="box bad">{t.removeRefused(working, voters.length)}</p> });
  ask({
    title,
    body: <p>{t.removeMeans}</p>,
    word: nameOf(member),
    action: t.remove,
    command: `etcdctl member remove ${idText(member.id)}`,
    run: () => call('MemberRemove', { ID: member.id }),
  });
}

export function MemberActions({ member, cluster }: { member: ShownMember; cluster: ClusterFacts }) {
  const { id, isLearner, isConnected, facts } = member;
  const done = (): void => tellChange(t.done);
  const defragment = (): Promise<void> => {
    tell(t.working);
    return call('DefragmentMember', { id }).then(done);
  };
  return (
    <More label={t.moreOf(nameOf(member))}>
      {facts !== undefined && <Button act={defragment}>{t.defragment}</Button>}
      {isConnected && !isLearner && id !== cluster.leader && (
        <Button act={() => askToLead(member)}>{t.makeLeader}</Button>
      )}
      {isConnected && isLearner && (
        <Button act={() => call('MemberPromote', { ID: id }).then(done)}>{t.promote}</Button>
      )}
      <Button act={() => askToRemove(member, cluster)}>{t.remove}</Button>
    </More>
  );
}
