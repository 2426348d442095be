/** The cluster's health summary, followed by any further findings. Each says what to do next. */
import { isStale } from '../../api/freshness.ts';
import { mayAdminister, nowMs, session } from '../../api/session.ts';
import { idText } from '../../bytes/text.ts';
import { go, href } from '../../frame/route.ts';
import { Callout, type Severity } from '../../parts/callout.tsx';
import { Button } from '../../parts/controls.tsx';
import { ask } from '../../parts/dialog.tsx';
import { t } from '../../texts/texts.ts';
import { type ClusterFacts, nameOf, type ShownMember } from './cluster-facts.ts';
import { disarm, disarmCommand, showTroubleshooting } from './member-actions.tsx';
import { quorumOf } from './quorum.ts';

const SLOW_SYNC_US = 25_000;
const FAR_BEHIND = 1000;
export const NEARLY_FULL = 0.8;

interface Finding {
  readonly severity: Severity;
  /** The title, then paragraphs. */
  readonly words: readonly string[];
  readonly isAboutSpace?: boolean;
  readonly steps?: readonly string[];
  readonly remedy?: readonly [label: string, act: () => void] | false;
}

const reclaim = (): NonNullable<Finding['remedy']> =>
  mayAdminister() && [t.reclaim, () => go('care')];

function toleranceVerdict(spare: number): string {
  if (spare < 0) return t.verdicts.tooFewSynced;
  return spare === 0 ? t.verdicts.lastFailure : t.verdicts.reduced(spare);
}

function availability({ members, leader, spareVoters }: ClusterFacts): Finding | false {
  const { voters, up, synced, needed } = quorumOf(members);
  const down = members.filter(({ isConnected, isLearner }) => !isConnected && !isLearner);
  const [first] = down;
  const detail = `${first === undefined ? '' : t.membersDown(down.map(nameOf).sort())} ${t.votersReached(up, voters, needed, !session().isLearner)}`;
  const details = [detail, ...down.map(({ error }) => error)];
  // Without a leader no member counts as synced, so only the connections tell these two apart.
  if (up < needed && leader === 0n)
    return { severity: 'bad', words: [t.verdicts.noQuorum, ...details], steps: t.noQuorumSteps };
  if (leader === 0n)
    return { severity: 'bad', words: [t.verdicts.election, ...details], steps: t.electionSteps };
  if (synced === voters) return false;
  const unsynced = members.filter((one) => one.isConnected && !one.isSynced && !one.isLearner);
  // The console's own request can find a member frozen before `spareVoters` does.
  const spare = Math.min(spareVoters, synced - needed);
  return {
    severity: spare < 0 ? 'bad' : 'warn',
    words: [
      // With a leader but no reachable majority, either this member is partly cut off or the leader is about to step down.
      up < needed ? t.verdicts.cutOff : toleranceVerdict(spare),
      ...(unsynced.length > 0 ? [t.membersUnsynced(unsynced.map(nameOf).sort())] : []),
      ...(first === undefined ? [] : details),
    ],
    remedy: first !== undefined && [t.troubleshoot, () => showTroubleshooting(first)],
  };
}

function alarmFindings(cluster: ClusterFacts): (Finding | false)[] {
  const has = (name: string): boolean => cluster.alarms.some((alarm) => alarm.name === name);
  const askToDisarm = (): void =>
    ask({
      title: t.disarmCorrupt,
      body: <p>{t.disarmMeans}</p>,
      word: 'CORRUPT',
      action: t.disarmCorrupt,
      isDanger: true,
      command: disarmCommand('CORRUPT', cluster),
      run: () => disarm('CORRUPT'),
    });
  return [
    has('CORRUPT') && {
      severity: 'bad',
      words: t.findings.corrupt,
      remedy: mayAdminister() && [t.disarmCorrupt, askToDisarm],
    },
    has('NOSPACE') && {
      severity: 'bad',
      words: t.findings.noSpace,
      isAboutSpace: true,
      remedy: reclaim(),
    },
  ];
}

/** The members whose state differs from another's, unless a diverged member explains that. */
function tiedMembers({ members }: ClusterFacts): ShownMember[] {
  const isUnexplained = (id: bigint): boolean =>
    !members.some((member) => member.id === id && member.facts?.isDiverged === true);
  return members.filter(
    ({ id, facts }) => isUnexplained(id) && facts?.differing.some(isUnexplained) === true,
  );
}

/** False if another finding covers the condition. A newer member may report an unknown one. */
function conditionWords(
  condition: string,
  member: ShownMember,
  cluster: ClusterFacts,
): readonly string[] | false {
  const name = nameOf(member);
  switch (condition) {
    case 'stall':
      return t.findings.stalled(name);
    case 'state':
      if (member.facts?.isDiverged === true) return t.findings.diverged(name);
      return !tiedMembers(cluster).includes(member) && t.findings.repairing(name);
    case 'mismatch': {
      const all = tiedMembers(cluster);
      return all[0] === member && t.findings.differing(all.map(nameOf).sort().join(', '));
    }
    case 'comparison':
      return t.findings.differsFromEtcd(name);
    case 'redirect':
      return t.findings.redirecting(name, member.facts?.redirectReason ?? '');
    case 'backup':
      return t.findings.noBackup(name);
    default:
      return t.findings.condition(name, condition);
  }
}

function conditionFindings(member: ShownMember, cluster: ClusterFacts): (Finding | false)[] {
  return (member.facts?.conditions ?? []).map(({ name, text, isError }) => {
    const words = conditionWords(name, member, cluster);
    // The text speaks of "this member", which need not be the one that serves the console.
    const detail = text === '' ? [] : [`${nameOf(member)}: ${text}`];
    return words !== false && { severity: isError ? 'bad' : 'warn', words: [...words, ...detail] };
  });
}

function memberFindings(member: ShownMember, { alarms }: ClusterFacts): (Finding | false)[] {
  const name = nameOf(member);
  const warn = (words: readonly string[], remedy: Finding['remedy'] = false): Finding => ({
    severity: 'warn',
    words,
    remedy,
  });
  if (!member.isConnected)
    return [
      member.isLearner &&
        warn(
          [...t.findings.learnerDown(name), member.error],
          [t.troubleshoot, () => showTroubleshooting(member)],
        ),
    ];
  const charts = [t.seeCharts, () => go('charts', { item: idText(member.id) })] as const;
  const behind = member.behind > FAR_BEHIND && warn(t.findings.behind(name, member.behind), charts);
  if (member.facts === undefined)
    return [
      member.error !== '' && warn([...t.findings.noNewConnections(name), member.error]),
      behind,
    ];
  const { size, quota, syncP99Us, isStarved } = member.facts;
  const rollbackShare = member.facts.rollbackSize / quota;
  return [
    ...member.facts.expiring.map(({ file, subject, notAfterMs }): Finding => {
      const hasExpired = notAfterMs < nowMs();
      const words = t.findings[hasExpired ? 'expired' : 'expiring'](name, notAfterMs);
      return { severity: hasExpired ? 'bad' : 'warn', words: [...words, `${file}: ${subject}`] };
    }),
    size / quota > NEARLY_FULL &&
      alarms.length === 0 &&
      warn(t.findings.nearlyFull(name, size / quota), reclaim()),
    quota > 0 &&
      size / quota <= NEARLY_FULL &&
      rollbackShare > NEARLY_FULL &&
      warn(t.findings.nearlyFullOnEtcd(name, rollbackShare), reclaim()),
    behind,
    syncP99Us > SLOW_SYNC_US &&
      warn(
        t.findings[isStarved ? 'starved' : 'slowDisk'](name, syncP99Us / 1000).toSpliced(
          1,
          0,
          t.slowSyncMeans[member.isLearner ? 'learner' : 'voter'],
        ),
        charts,
      ),
  ];
}

function healthy({ members, leader, ledMs, spareVoters }: ClusterFacts): Finding {
  const [name = ''] = members.filter(({ id }) => id === leader).map(nameOf);
  const summary = `${t.ledBy(members.length, name, ledMs)} ${t.tolerates(spareVoters)}`;
  return { severity: 'good', words: [t.verdicts.healthy, summary] };
}

/** `isCurrent` is false if the last request for `cluster` has failed. */
export function Verdict({ cluster, isCurrent }: { cluster: ClusterFacts; isCurrent: boolean }) {
  if (!isCurrent || isStale.value)
    return (
      <Callout severity="unknown" title={t.verdicts.unknown}>
        <p>{t.lastKnown}</p>
      </Callout>
    );
  const findings = [
    availability(cluster),
    ...alarmFindings(cluster),
    ...cluster.members.flatMap((member) => conditionFindings(member, cluster)),
    ...cluster.members.flatMap((member) => memberFindings(member, cluster)),
  ]
    .filter((finding) => finding !== false)
    .sort((a, b) => Number(b.severity === 'bad') - Number(a.severity === 'bad'));
  return (findings.length === 0 ? [healthy(cluster)] : findings).map(
    ({ severity, words: [title = '', ...paragraphs], steps, isAboutSpace, remedy = false }) => (
      <Callout
        severity={severity}
        title={title}
        actions={remedy === false ? undefined : <Button act={remedy[1]}>{remedy[0]}</Button>}
      >
        {paragraphs.map((text) => (
          <p>{text}</p>
        ))}
        {isAboutSpace === true && session().isRoot && <a href={href('usage')}>{t.usage.see}</a>}
        {steps !== undefined && (
          <ol>
            {steps.map((step) => (
              <li>{step}</li>
            ))}
          </ol>
        )}
      </Callout>
    ),
  );
}
