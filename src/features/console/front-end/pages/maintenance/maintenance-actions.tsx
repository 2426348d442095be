/** Compaction, defragmentation, clearing NOSPACE, and snapshots. */
import { signal } from '@preact/signals';
import { Archive, BellOff, Download, Eraser, Wrench } from 'lucide';
import { call, UserError } from '../../api/calls.ts';
import { etcdctl } from '../../api/commands.ts';
import { isDisconnected } from '../../api/freshness.ts';
import { loadSession, mayAdminister, session } from '../../api/session.ts';
import { go } from '../../frame/route.ts';
import type { Action } from '../../parts/actions.ts';
import { ask } from '../../parts/dialog.tsx';
import { downloadUrl } from '../../parts/download.ts';
import { chosenRevision, MomentFields } from '../../parts/moment.tsx';
import { t } from '../../texts/texts.ts';
import {
  type ClusterFacts,
  disarm,
  disarmCommand,
  nameOf,
  type ShownMember,
} from '../cluster/member-actions.tsx';
import { isRunning, runSteps, type Step } from './steps.ts';

const KEPT_MS = 3_600_000;

/** The name of the snapshot that was downloaded last. */
export const snapshotName = signal<string | undefined>(undefined);

export function leaderLast({ members, leader }: ClusterFacts): ShownMember[] {
  return members.toSorted(
    (a, b) => Number(a.id === leader) - Number(b.id === leader) || a.name.localeCompare(b.name),
  );
}

const defragmentable = (cluster: ClusterFacts): ShownMember[] =>
  leaderLast(cluster).filter(({ facts }) => facts !== undefined);

function defragmentSteps(cluster: ClusterFacts): Step[] {
  return defragmentable(cluster).map(({ id }) => [id, () => call('DefragmentMember', { id })]);
}

async function compact(revision: number): Promise<void> {
  if (revision > (await loadSession()).compactRevision)
    await call('Compact', { revision, physical: true });
}

/** Fails while this member is over its quota, since the next write would raise the alarm again. */
async function clearNospace(): Promise<void> {
  const own = (await call('Members', {})).members.find(({ id }) => id === session().member);
  const { size = 0, quota = -1 } = own?.facts ?? {};
  if (own !== undefined && quota > 0 && size >= quota)
    throw new UserError(t.stillFull(nameOf(own), size, quota));
  await disarm('NOSPACE');
}

function start(steps: readonly Step[]): void {
  go('care');
  void runSteps(steps);
}

function askToCompact(action: string, then: readonly Step[]): void {
  // Under NOSPACE, default to compacting all history: recent revisions often fill the quota.
  const ageMs = session().hasNospaceAlarm ? 0 : KEPT_MS;
  ask({
    title: action,
    action,
    isDanger: true,
    body: (
      <>
        <MomentFields label={t.compactBefore} ageMs={ageMs} />
        <p>{t.compactMeans}</p>
      </>
    ),
    command: (values) =>
      then.length === 0 && /^\d+$/.test(values('revision'))
        ? etcdctl('compact --physical', [values('revision')])
        : undefined,
    run: async (values) => {
      const revision = await chosenRevision(values);
      start([['compact', () => compact(revision)], ...then]);
    },
  });
}

async function askToReclaim(): Promise<void> {
  const cluster = await call('Members', {});
  const isFull = cluster.alarms.some(({ name }) => name === 'NOSPACE');
  askToCompact(t.reclaim, [
    ...defragmentSteps(cluster),
    ...(isFull ? [['disarm', clearNospace] as const] : []),
  ]);
}

async function askToDefragment(): Promise<void> {
  const cluster = await call('Members', {});
  const endpoints = defragmentable(cluster).flatMap(({ clientUrls }) => clientUrls.slice(0, 1));
  ask({
    title: t.defragmentAll,
    body: <p>{t.defragmentMeans}</p>,
    action: t.defragment,
    command: etcdctl('defrag', [], endpoints),
    run: () => start(defragmentSteps(cluster)),
  });
}

async function askToClearNospace(): Promise<void> {
  ask({
    title: t.clearNospace,
    body: <p>{t.clearNospaceMeans}</p>,
    action: t.clearNospace,
    command: disarmCommand('NOSPACE', await call('Members', {})),
    run: clearNospace,
  });
}

async function downloadSnapshot(): Promise<void> {
  const { ticket, fileName } = await call('Ticket', {});
  downloadUrl(fileName, `snapshot?ticket=${ticket}`);
  snapshotName.value = fileName;
}

export function maintenanceActions() {
  const { isRoot, maySnapshot, hasNospaceAlarm } = session();
  const isFree = mayAdminister() && !isRunning();
  return {
    reclaim: isFree && { label: t.reclaim, icon: Eraser, isMain: true, run: askToReclaim },
    compact: isFree && {
      label: t.compactHistory,
      icon: Archive,
      run: () => askToCompact(t.compactHistory, []),
    },
    defragment: isFree && { label: t.defragmentAll, icon: Wrench, run: askToDefragment },
    disarm: isFree &&
      hasNospaceAlarm && { label: t.clearNospace, icon: BellOff, run: askToClearNospace },
    snapshot: isRoot &&
      maySnapshot &&
      !isDisconnected.value && { label: t.downloadSnapshot, icon: Download, run: downloadSnapshot },
  } satisfies Record<string, Action | false>;
}
