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
import { notify } from '../../parts/notice.tsx';
import { t } from '../../texts/texts.ts';
import { type ClusterFacts, nameOf, type ShownMember } from '../cluster/cluster-facts.ts';
import { disarm, disarmCommand } from '../cluster/member-actions.tsx';
import { isRunning, runSteps, type Step } from './steps.ts';

const KEPT_MS = 3_600_000;
const DOWNLOAD_POLL_MS = 500;

/** The name of the snapshot that was downloaded last, if that has completed. */
export const snapshotName = signal<string | undefined>(undefined);

export function leaderLast({ members, leader }: ClusterFacts): ShownMember[] {
  return members.toSorted(
    (a, b) => Number(a.id === leader) - Number(b.id === leader) || a.name.localeCompare(b.name),
  );
}

const defragmentable = (cluster: ClusterFacts): ShownMember[] =>
  leaderLast(cluster).filter(({ facts }) => facts !== undefined);

async function sizeOf(id: bigint): Promise<number | undefined> {
  return (await call('Members', {})).members.find((member) => member.id === id)?.facts?.size;
}

async function defragment(id: bigint): Promise<string | undefined> {
  const before = (await sizeOf(id)) ?? Infinity;
  await call('DefragmentMember', { id });
  return ((await sizeOf(id)) ?? 0) < before ? undefined : t.freedNothing;
}

function defragmentSteps(cluster: ClusterFacts): Step[] {
  return defragmentable(cluster).map(({ id }) => [id, () => defragment(id)]);
}

async function compact(revision: number): Promise<string | undefined> {
  if (revision <= (await loadSession()).compactRevision) return t.freedNothing;
  await call('Compact', { revision, physical: true });
  return undefined;
}

/** Fails while a member has less than `room(quota)` bytes left, since a write would raise the alarm again. */
function checkRoom({ members }: ClusterFacts, room: (quota: number) => number): void {
  const full = members.flatMap((member) => {
    const { size = 0, quota = -1 } = member.facts ?? {};
    return quota > 0 && size + room(quota) >= quota
      ? [t.usesOfQuota(nameOf(member), size, quota)]
      : [];
  });
  if (full.length > 0) throw new UserError(`${t.stillFull(full.join('; '))} ${t.makeRoom}`);
}

async function clearNospace(): Promise<void> {
  checkRoom(await call('Members', {}), () => 0);
  await disarm('NOSPACE');
}

/** Clears the alarm only if the largest request then fits, on every member that responds. */
async function finishReclaiming(): Promise<string | undefined> {
  const cluster = await call('Members', {});
  const alarms = cluster.alarms.filter(({ name }) => name === 'NOSPACE');
  if (alarms.length === 0) return t.nothingToClear;
  checkRoom(cluster, (quota) => Math.min(session().requestBytesMax, quota / 5));
  const unmeasured = cluster.members.filter(
    ({ id, facts, isConnected }) =>
      isConnected && facts === undefined && alarms.some(({ member }) => member === id),
  );
  if (unmeasured.length > 0) throw new UserError(t.unmeasured(unmeasured.map(nameOf).join(', ')));
  await disarm('NOSPACE');
  return undefined;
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
    run: async (values, { stop }) => {
      const revision = await chosenRevision(values);
      stop?.throwIfAborted();
      start([['compact', () => compact(revision)], ...then]);
    },
  });
}

export async function askToReclaim(): Promise<void> {
  const cluster = await call('Members', {});
  askToCompact(t.reclaim, [...defragmentSteps(cluster), ['disarm', finishReclaiming]]);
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

/** The browser does not tell the page how a download ends, so the member is asked. */
async function downloadSnapshot(): Promise<void> {
  const { ticket, fileName } = await call('Ticket', {});
  snapshotName.value = undefined;
  downloadUrl(fileName, `snapshot?ticket=${ticket}`);
  for (let isSent = false; !isSent;) {
    await new Promise((resolve) => setTimeout(resolve, DOWNLOAD_POLL_MS));
    const state = await call('Download', { ticket }).catch((error: Error) => {
      throw new UserError(t.snapshotUnconfirmed(fileName, error.message));
    });
    if (state.error !== '') throw new UserError(t.snapshotFailed(fileName, state.error));
    ({ isSent } = state);
  }
  snapshotName.value = fileName;
  notify(t.snapshotSent(fileName));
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
