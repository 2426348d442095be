/** The cluster's health: a summary, the members, recent activity, backups and disk usage. */

import { Plus } from 'lucide';
import { call } from '../../api/calls.ts';
import { valuesOf } from '../../api/series.ts';
import { hasLeader, mayAdminister, session } from '../../api/session.ts';
import { useLoad } from '../../api/use-load.ts';
import { href } from '../../frame/route.ts';
import { Buttons } from '../../parts/menu.tsx';
import { Loaded } from '../../parts/states.tsx';
import { brief } from '../../texts/numbers.ts';
import { t } from '../../texts/texts.ts';
import { BackupStatus } from './backup-status.tsx';
import { EtcdComparisons } from './etcd-comparisons.tsx';
import { MemberTable } from './member-table.tsx';
import { SlowRequests } from './slow-requests.tsx';
import { SpaceUsage } from './space-usage.tsx';
import { Verdict } from './verdict.tsx';

const addLearner = async () => (await import('./add-learner.tsx')).askToAddLearner();

export function ClusterPage() {
  const load = useLoad((stop) => call('Members', {}, stop), [], 3000);
  return (
    <Loaded of={load}>
      {(loaded) => {
        // Prefer the session's leader status: it is polled more often, and never waits for other
        // members.
        const cluster = hasLeader.value ? loaded : { ...loaded, leader: 0n };
        return (
          <>
            <Verdict cluster={cluster} isCurrent={load.error === undefined} />
            <section class="box">
              <div class="head">
                <h2>{t.members}</h2>
                <Buttons
                  of={[mayAdminister() && { label: t.learner.add, icon: Plus, run: addLearner }]}
                />
              </div>
              <MemberTable cluster={cluster} />
            </section>
            <EtcdComparisons cluster={cluster} />
            <Activity />
            {session().isRoot && (
              <>
                <div class="halves">
                  <SpaceUsage cluster={cluster} />
                  <BackupStatus />
                </div>
                <SlowRequests />
              </>
            )}
          </>
        );
      }}
    </Loaded>
  );
}

function Sparkline({ values }: { values: readonly (number | null)[] }) {
  const top = Math.max(1, ...values.map(Number));
  const path = values.map((value, at) => {
    if (value === null) return '';
    const x = (100 * at) / Math.max(1, values.length - 1);
    return `${typeof values[at - 1] === 'number' ? 'L' : 'M'}${x},${29 - (28 * value) / top}`;
  });
  return (
    <svg viewBox="0 0 100 30" preserveAspectRatio="none" aria-hidden="true">
      <path d={path.join('')} />
    </svg>
  );
}

function Activity() {
  const load = useLoad((stop) => call('Series', { member: session().member }, stop), [], 5000);
  return (
    <Loaded of={load}>
      {(series) => (
        <div class="sparks" role="group" aria-label={t.periods.hour}>
          {(['puts', 'reads', 'slow', 'watchers'] as const).map((name) => {
            const values = valuesOf(series, name);
            const current = values.at(-1);
            return (
              <a class="box" href={href('charts')}>
                <small>{t.measures[name]}</small>
                <data>{typeof current === 'number' ? brief(current) : '–'}</data>
                <Sparkline values={values} />
              </a>
            );
          })}
        </div>
      )}
    </Loaded>
  );
}
