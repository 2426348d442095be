/** Compares a folder with its state at an earlier revision, and offers to restore that. */
import { readBelow } from '../../api/keys.ts';
import { session } from '../../api/session.ts';
import { type Bytes, shown } from '../../bytes/text.ts';
import { ask, openDialog } from '../../parts/dialog.tsx';
import { chosenRevision, MomentFields } from '../../parts/moment.tsx';
import { t } from '../../texts/texts.ts';
import { checkLeases, Plan, putsFor } from './change-plan.tsx';
import { applyChanges } from './key-actions.tsx';

export async function showAsOf(prefix: Bytes, revision: number, note?: string): Promise<void> {
  const [then, now] = await Promise.all([readBelow(prefix, revision), readBelow(prefix)]);
  const oldKeys = new Set(then.map(({ key }) => key));
  const deletes = now
    .filter(({ key }) => !oldKeys.has(key))
    .map((was) => ({ key: was.key, was, value: undefined, lease: 0n }));
  const changes = [...(await checkLeases(putsFor(then, now))), ...deletes];
  const title = t.asOfTitle(shown(prefix) || t.allKeys, revision);
  openDialog(<Plan title={title} note={note} changes={changes} apply={applyChanges} />);
}

export function askAsOf(prefix: Bytes): void {
  ask({
    title: t.asOf,
    action: t.compare,
    body: <MomentFields label={t.compareWith} ageMs={60_000} fallback="start" />,
    run: async (values) => {
      const revision = await chosenRevision(values);
      const oldest = session().compactRevision;
      return revision < oldest
        ? showAsOf(prefix, oldest, t.showsOldest(revision))
        : showAsOf(prefix, revision);
    },
  });
}
