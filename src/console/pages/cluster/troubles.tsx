/** Judges a cluster. Each trouble says what it means, what happens if nothing is done, and what helps. */
import { call } from '../../api/calls.ts';
import { mayAdminister } from '../../api/session.ts';
import { go } from '../../frame/route.ts';
import { Button } from '../../parts/controls.tsx';
import { ask } from '../../parts/dialog.tsx';
import { t } from '../../texts/texts.ts';
import { askToRemove, type ClusterFacts, nameOf, type ShownMember } from './member-actions.tsx';

const SLOW_SYNC_US = 25_000;
const FAR_BEHIND = 1000;
const NEARLY_FULL = 0.8;
const DEACTIVATE = 2;

interface Trouble {
  readonly words: readonly string[];
  readonly isBroken?: boolean;
  readonly help?: readonly [label: string, act: () => void] | false;
}

export async function disarm(name: 'NOSPACE' | 'CORRUPT'): Promise<void> {
  const { alarms } = await call('Members', {});
  for (const { member } of alarms.filter((alarm) => alarm.name === name)) {
    await call('Alarm', {
      action: DEACTIVATE,
      memberID: member,
      alarm: name === 'NOSPACE' ? 1 : 2,
    });
  }
}

const makeRoom = (): NonNullable<Trouble['help']> =>
  mayAdminister() && [t.makeRoom, () => go('care')];

function ofCluster({ leader, alarms }: ClusterFacts): (Trouble | false)[] {
  const has = (name: string): boolean => alarms.some((alarm) => alarm.name === name);
  const askToDisarm = (): void =>
    ask({
      title: t.disarm,
      body: <p>{t.disarmMeans}</p>,
      word: 'CORRUPT',
      action: t.disarm,
      command: 'etcdctl alarm disarm',
      run: () => disarm('CORRUPT'),
    });
  return [
    leader === 0n && { words: t.troubles.noLeader, isBroken: true },
    has('CORRUPT') && {
      words: t.troubles.corrupt,
      isBroken: true,
      help: mayAdminister() && [t.disarm, askToDisarm],
    },
    has('NOSPACE') && { words: t.troubles.noSpace, isBroken: true, help: makeRoom() },
  ];
}

function ofMember(member: ShownMember, cluster: ClusterFacts): (Trouble | false)[] {
  const name = nameOf(member);
  if (!member.isConnected) {
    return [
      {
        words: t.troubles.silent(name),
        isBroken: true,
        help: mayAdminister() && [t.remove, () => askToRemove(member, cluster)],
      },
    ];
  }
  const { size = 0, quota = -1, syncP99Us = 0 } = member.facts ?? {};
  const help = [t.seeCharts, () => go('charts')] as const;
  return [
    size / quota > NEARLY_FULL &&
      cluster.alarms.length === 0 && {
        words: t.troubles.nearlyFull(name, size / quota),
        help: makeRoom(),
      },
    member.facts?.isRepairing === true && { words: t.troubles.repairing(name) },
    member.facts?.isBackupFailing === true && { words: t.troubles.noBackup(name) },
    member.behind > FAR_BEHIND && { words: t.troubles.behind(name, member.behind), help },
    syncP99Us > SLOW_SYNC_US && { words: t.troubles.slowDisk(name, syncP99Us / 1000), help },
  ];
}

export function Verdict({ cluster }: { cluster: ClusterFacts }) {
  const { members, leader, ledMs } = cluster;
  const troubles = [
    ...ofCluster(cluster),
    ...members.flatMap((one) => ofMember(one, cluster)),
  ].filter((one) => one !== false);
  const [name = ''] = members.filter(({ id }) => id === leader).map(nameOf);
  if (troubles.length === 0)
    return (
      <section class="box good">
        <h2>{t.allWell}</h2>
        <p>{t.ledBy(members.length, name, ledMs)}</p>
      </section>
    );
  return troubles.map(({ words: [means, follows], isBroken = false, help = false }) => (
    <section class={isBroken ? 'box bad' : 'box warn'}>
      <h2>{means}</h2>
      <p>{follows}</p>
      {help !== false && <Button act={help[1]}>{help[0]}</Button>}
    </section>
  ));
}
