import { call, Objection } from '../../api/calls.ts';
import { BY_MOD_REVISION } from '../../api/keys.ts';
import { session } from '../../api/session.ts';
import { partsOf } from '../../bytes/ranges.ts';
import { type Bytes, shellWord, shown } from '../../bytes/text.ts';
import { ask } from '../../parts/dialog.tsx';
import { tellChange } from '../../parts/notice.tsx';
import { t } from '../../texts/texts.ts';
import { showAsOf } from './change-plan.tsx';
import { Restorable, SomeKeys } from './key-actions.tsx';

const LESS = 2;

/** Deletes the keys that were counted for the question, or none if any was written since. */
export async function askToDeleteFolder(prefix: Bytes): Promise<void> {
  const { rows, total, revision } = await call('Page', { prefix });
  const ranges = partsOf(prefix, session().readable);
  ask({
    title: t.deleteTitle(total),
    action: t.delete,
    word: shown(prefix) || String(total),
    body: (
      <>
        <SomeKeys keys={rows.map(({ key }) => key)} total={total} />
        <Restorable />
      </>
    ),
    command: `etcdctl del --prefix -- ${shellWord(prefix)}`,
    run: async () => {
      const { succeeded } = await call('Txn', {
        compare: ranges.map((range) => ({
          ...range,
          target: BY_MOD_REVISION,
          result: LESS,
          modRevision: revision + 1,
        })),
        success: ranges.map((requestDeleteRange) => ({ requestDeleteRange })),
      });
      if (!succeeded) throw new Objection(t.changedMeanwhile(0));
      tellChange(t.keysChanged(total), () => showAsOf(prefix, revision));
    },
  });
}
