/** Compares a folder with its state at an earlier revision, and offers to restore that. */
import { readBelow } from '../../api/keys.ts';
import { session } from '../../api/session.ts';
import { type Bytes, shown } from '../../bytes/text.ts';
import { ask, untilDialogChanges } from '../../parts/dialog.tsx';
import { chosenRevision, MomentFields } from '../../parts/moment.tsx';
import { t } from '../../texts/texts.ts';
import { showPlan } from './apply-changes.tsx';
import { byKey, changesFor } from './change-plan.tsx';

async function showAsOf(prefix: Bytes, revision: number, note?: string): Promise<void> {
  const stop = untilDialogChanges();
  const [then, now] = await Promise.all([
    readBelow(prefix, revision, stop),
    readBelow(prefix, 0, stop),
  ]);
  const old = byKey(then);
  const deletes = now
    .filter(({ key }) => !old.has(key))
    .map(({ key }) => ({ key, value: undefined, lease: 0n }));
  const title = t.asOfTitle(shown(prefix) || t.allKeys, revision);
  const changes = changesFor([...then, ...deletes], byKey(now));
  await showPlan(changes, { verb: 'restored', title, note }, stop);
}

export function askAsOf(prefix: Bytes): void {
  ask({
    title: t.asOf,
    action: t.compare,
    body: <MomentFields label={t.compareWith} ageMs={60_000} fallback="start" />,
    run: async (values, { stop }) => {
      const revision = await chosenRevision(values);
      stop?.throwIfAborted();
      const oldest = session().compactRevision;
      return revision < oldest
        ? showAsOf(prefix, oldest, t.showsOldest(revision))
        : showAsOf(prefix, revision);
    },
  });
}
