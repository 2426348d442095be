/** Makes room, and takes a backup. */
import { signal } from '@preact/signals';
import { call } from '../api/calls.ts';
import { changesMade, loadSession, mayAdminister, session } from '../api/session.ts';
import { useLoad } from '../api/use-load.ts';
import { Button, Command, download } from '../parts/controls.tsx';
import { ask } from '../parts/dialog.tsx';
import { chosenRevision, MomentFields } from '../parts/moment.tsx';
import { Failure, ForRoot, Loaded } from '../parts/states.tsx';
import { percent } from '../texts/numbers.ts';
import { t } from '../texts/texts.ts';
import { type ClusterFacts, nameOf, type ShownMember } from './cluster/member-actions.tsx';
import { disarm } from './cluster/troubles.tsx';

/** `compact`, `disarm`, or the id of a member to defragment; and the work. */
type Step = readonly [name: string | bigint, run: () => Promise<unknown>];

/** Outlives the page: the steps go on while another one is open. */
const work = signal<{ steps: readonly Step[]; done: number; error?: unknown }>({
  steps: [],
  done: 0,
});

async function perform(steps: readonly Step[], from = 0): Promise<void> {
  try {
    for (let done = from; done <= steps.length; done++) {
      work.value = { steps, done };
      await steps[done]?.[1]();
      changesMade.value++;
    }
  } catch (error) {
    work.value = { ...work.value, error };
  }
}

async function compact(revision: number): Promise<void> {
  if (revision > (await loadSession()).compactRevision)
    await call('Compact', { revision, physical: true });
}

function leaderLast({ members, leader }: ClusterFacts): ShownMember[] {
  return members.toSorted((a, b) => Number(a.id === leader) - Number(b.id === leader));
}

function defragmenting(cluster: ClusterFacts): Step[] {
  return leaderLast(cluster)
    .filter(({ facts }) => facts !== undefined)
    .map(({ id }) => [id, () => call('DefragmentMember', { id })]);
}

function askToCompact(action: string, then: readonly Step[]): void {
  ask({
    title: action,
    action,
    body: (
      <>
        <MomentFields label={t.giveUpBefore} ageMs={3_600_000} />
        <p>{t.compactMeans}</p>
      </>
    ),
    run: async (given) => {
      const revision = await chosenRevision(given);
      void perform([['compact', () => compact(revision)], ...then]);
    },
  });
}

function State({ step }: { step: Step[0] }) {
  const { steps, done, error } = work.value;
  const at = steps.findIndex(([name]) => name === step);
  if (at < 0) return null;
  return (
    <span class="tag">
      {(at < done && t.done) || (at === done && error === undefined && t.working) || t.waits}
    </span>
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

function Room({ cluster, own }: { cluster: ClusterFacts; own: ShownMember | undefined }) {
  const { steps, done, error } = work.value;
  const isFree = mayAdminister() && (done === steps.length || error !== undefined);
  const isFull = cluster.alarms.some(({ name }) => name === 'NOSPACE');
  const clearing: Step[] = isFull ? [['disarm', () => disarm('NOSPACE')]] : [];
  const { revision, compactRevision } = session();
  return (
    <section class="box">
      <div class="head bar">
        <h2>{t.makeRoom}</h2>
        {isFree && (
          <Button
            isMain
            act={() => askToCompact(t.makeRoom, [...defragmenting(cluster), ...clearing])}
          >
            {t.allSteps}
          </Button>
        )}
      </div>
      <Failure error={error} retry={() => void perform(steps, done)} />
      <ol class="steps">
        <li>
          <div class="bar">
            <h3>{t.giveUpHistory}</h3>
            <State step="compact" />
            {isFree && <Button act={() => askToCompact(t.compact, [])}>{t.compact}</Button>}
          </div>
          <p>
            {t.historyKept(Math.max(1, compactRevision), revision)}
            <Tasks member={own} kind="compaction" />
          </p>
        </li>
        <li>
          <div class="bar">
            <h3>{t.giveBackSpace}</h3>
            {isFree && <Button act={() => perform(defragmenting(cluster))}>{t.defragment}</Button>}
          </div>
          {leaderLast(cluster).map((member) => (
            <p>
              <code>{nameOf(member)}</code>{' '}
              {member.facts === undefined
                ? t.leftOut
                : t.wouldFree(member.facts.size, member.facts.size - member.facts.sizeInUse)}{' '}
              <State step={member.id} />
              <Tasks member={member} kind="defragmentation" />
            </p>
          ))}
        </li>
        <li>
          <div class="bar">
            <h3>{t.takeWrites}</h3>
            <State step="disarm" />
            {isFree && isFull && <Button act={() => perform(clearing)}>{t.disarm}</Button>}
          </div>
          <p>{isFull ? t.troubles.noSpace[0] : t.noAlarm}</p>
        </li>
      </ol>
      <Command line="etcdctl compact --physical REVISION && etcdctl defrag --cluster && etcdctl alarm disarm" />
    </section>
  );
}

function Care() {
  const load = useLoad((stop) => call('Members', {}, stop), [], 1000);
  const save = async (): Promise<void> =>
    download('snapshot.db', `snapshot?ticket=${(await call('Ticket', {})).ticket}`);
  return (
    <Loaded of={load}>
      {(cluster) => {
        const own = cluster.members.find(({ id }) => id === session().member);
        return (
          <>
            <Room cluster={cluster} own={own} />
            <section class="box">
              <div class="head bar">
                <h2>{t.backup}</h2>
                <Button act={save}>{t.downloadSnapshot}</Button>
              </div>
              <p>
                {t.snapshotMeans}
                <Tasks member={own} kind="snapshot" />
              </p>
              <Command line="etcdutl-ts snapshot restore snapshot.db --data-dir restored.etcd" />
            </section>
          </>
        );
      }}
    </Loaded>
  );
}

export function CarePage() {
  return (
    <ForRoot what={t.pages.care}>
      <Care />
    </ForRoot>
  );
}
