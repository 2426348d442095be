/** Reclaims disk space, and downloads snapshots. */
import { useEffect } from 'preact/hooks';
import { call } from '../../api/calls.ts';
import { session } from '../../api/session.ts';
import { useLoad } from '../../api/use-load.ts';
import { shellLine } from '../../bytes/text.ts';
import { Command } from '../../parts/command.tsx';
import { Buttons } from '../../parts/menu.tsx';
import { attempt } from '../../parts/notice.tsx';
import { Failure, ForRoot, Loaded } from '../../parts/states.tsx';
import { percent, size as sizeText } from '../../texts/numbers.ts';
import { t } from '../../texts/texts.ts';
import { type ClusterFacts, nameOf, type ShownMember } from '../cluster/cluster-facts.ts';
import { NEARLY_FULL } from '../cluster/verdict.tsx';
import {
  askToReclaim,
  leaderLast,
  maintenanceActions,
  snapshotName,
} from './maintenance-actions.tsx';
import { forgetResults, isRunning, progress, runOpenSteps, type Step } from './steps.ts';

const STATE_STYLES = { pending: '', working: '', done: 'good', idle: 'warn', failed: 'bad' };

function StepState({ step }: { step: Step[0] }) {
  const state = [...progress.value].find(([[name]]) => name === step)?.[1];
  if (state === undefined) return null;
  return (
    <span class={`tag ${STATE_STYLES[state.kind]}`}>
      {state.kind === 'idle' ? state.text : t[state.kind]}
    </span>
  );
}

/** Keys that were deleted to make room free nothing until a new compaction, which needs a confirmation. */
function Failures() {
  return [...progress.value].map(([[name], state]) => {
    const act = name === 'disarm' ? askToReclaim : runOpenSteps;
    const retry = (): void => void (isRunning() || attempt(act));
    return state.kind === 'failed' && <Failure error={state.error} retry={retry} />;
  });
}

function spaceText({ facts, error }: ShownMember): string {
  if (facts === undefined) return t.skipped[error === '' ? 'etcd' : 'down'];
  const { size, sizeInUse, quota } = facts;
  return t.wouldFree(quota > 0 ? t.partOf(size, quota) : sizeText(size), size - sizeInUse);
}

function NearlyFull({ members }: ClusterFacts) {
  const titles = members.flatMap((member) => {
    const { size = 0, quota = -1 } = member.facts ?? {};
    return size / quota > NEARLY_FULL ? [t.usesOfQuota(nameOf(member), size, quota)] : [];
  });
  return titles.length === 0 ? null : (
    <p class="warn-text">
      {t.nearlyFull(titles.join('; '))} {t.makeRoom}
    </p>
  );
}

function Tasks({ member, kind }: { member: ShownMember | undefined; kind: string }) {
  return member?.facts?.tasks
    .filter((task) => task.kind === kind && task.total > 0)
    .map(({ done, total }) => (
      <span>
        {' '}
        <progress aria-label={t.working} value={done} max={total} />{' '}
        {kind === 'snapshot' ? t.partOf(done, total) : percent(done / total)}
      </span>
    ));
}

function Reclaim({ cluster, own }: { cluster: ClusterFacts; own: ShownMember | undefined }) {
  const { revision, compactRevision, hasNospaceAlarm: isFull } = session();
  const actions = maintenanceActions();
  return (
    <section class="box">
      <div class="head">
        <h2>{t.diskSpace}</h2>
        <Buttons of={[actions.reclaim]} />
      </div>
      <p class="quiet">{t.reclaimMeans}</p>
      <Failures />
      <ol class="steps">
        <li>
          <div>
            <h3>
              {t.compaction} <StepState step="compact" />
            </h3>
            <p>
              {t.historyKept(Math.max(1, compactRevision), revision)}
              <Tasks member={own} kind="compaction" />
            </p>
          </div>
          <Buttons of={[actions.compact]} />
        </li>
        <li>
          <div>
            <h3>{t.defragmentation}</h3>
            {leaderLast(cluster).map((member) => (
              <p>
                <code>{nameOf(member)}</code> {spaceText(member)} <StepState step={member.id} />
                <Tasks member={member} kind="defragmentation" />
              </p>
            ))}
          </div>
          <Buttons of={[actions.defragment]} />
        </li>
        <li>
          <div>
            <h3>
              {t.nospaceAlarm} <StepState step="disarm" />
            </h3>
            <p class={isFull ? 'bad-text' : ''}>{isFull ? t.findings.noSpace[1] : t.noAlarm}</p>
            <NearlyFull {...cluster} />
          </div>
          <Buttons of={[actions.disarm]} />
        </li>
      </ol>
    </section>
  );
}

function Snapshot({ own }: { own: ShownMember | undefined }) {
  const name = snapshotName.value;
  return (
    <section class="box">
      <div class="head">
        <h2>{t.snapshot}</h2>
        <Buttons of={[maintenanceActions().snapshot]} />
      </div>
      <p class="quiet">
        {session().maySnapshot ? t.snapshotMeans : t.noSnapshot}
        <Tasks member={own} kind="snapshot" />
      </p>
      {name !== undefined && (
        <Command
          line={shellLine([
            'etcdutl-ts',
            'snapshot',
            'restore',
            name,
            '--data-dir=restored.etcd',
            '--bump-revision=1000000000',
            '--mark-compacted',
          ])}
        />
      )}
    </section>
  );
}

function Maintenance() {
  const load = useLoad((stop) => call('Members', {}, stop), [], 1000);
  useEffect(() => forgetResults, []);
  return (
    <Loaded of={load}>
      {(cluster) => {
        const own = cluster.members.find(({ id }) => id === session().member);
        return (
          <>
            <Reclaim cluster={cluster} own={own} />
            <Snapshot own={own} />
          </>
        );
      }}
    </Loaded>
  );
}

export function MaintenancePage() {
  return (
    <ForRoot what={t.pages.care}>
      <Maintenance />
    </ForRoot>
  );
}
