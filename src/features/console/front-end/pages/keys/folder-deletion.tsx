/** Deletes a folder in one transaction, and promises an undo only if the browser can do it. */
import { call, UserError } from '../../api/calls.ts';
import { etcdctl, etcdutl } from '../../api/commands.ts';
import { BULK, BY_MOD_REVISION, readBelow, readKeys } from '../../api/keys.ts';
import { mayReadAllBelow, session } from '../../api/session.ts';
import { partsOf } from '../../bytes/ranges.ts';
import { type Bytes, shown } from '../../bytes/text.ts';
import { ask, untilDialogChanges } from '../../parts/dialog.tsx';
import { notify, notifyChange } from '../../parts/notice.tsx';
import { t } from '../../texts/texts.ts';
import { showPlan } from './apply-changes.tsx';
import { byKey, changesFor } from './change-plan.tsx';
import { countForbidden, SomeKeys, showKubernetesRefusal, UndoConditions } from './key-actions.tsx';

const LESS = 2;
/** Above this many keys, the user is notified that a scan is running. */
const SLOW_SCAN_KEYS = 10_000;

/** Deletes nothing if a key was written after `revision`. */
async function deleteFolder(prefix: Bytes, revision: number) {
  const ranges = partsOf(prefix, session().readable);
  const { succeeded, header, responses } = await call('Txn', {
    compare: ranges.map((range) => ({
      ...range,
      target: BY_MOD_REVISION,
      result: LESS,
      modRevision: revision + 1,
    })),
    success: ranges.map((requestDeleteRange) => ({ requestDeleteRange })),
  });
  if (!succeeded) throw new UserError(t.changedMeanwhile(shown(prefix) || t.allKeys));
  const deleted = responses.reduce((sum, one) => sum + (one.responseDeleteRange?.deleted ?? 0), 0);
  if (deleted === 0) throw new UserError(t.deletedMeanwhile);
  return { deleted, deletedAt: header?.revision ?? 0 };
}

/** A key that exists again was written after the deletion, so its value is the newer one. */
async function showUndo(prefix: Bytes, deletedAt: number): Promise<void> {
  const stop = untilDialogChanges();
  const deleted = await readBelow(prefix, deletedAt - 1, stop);
  const present = byKey(await readKeys(deleted, { stop }));
  const wanted = deleted.map((row) => ({
    ...row,
    warning: present.has(row.key) ? t.changedSince : undefined,
  }));
  await showPlan(changesFor(wanted, present), { verb: 'restored', title: t.undo }, stop);
}

function undoCommand(prefix: Bytes, revision: number): string | undefined {
  if (!mayReadAllBelow(prefix)) return undefined;
  return etcdutl(`undo --from-revision=${revision} --to-revision=${revision - 1} --apply`, [
    // The command reads `\xNN` as one byte.
    prefix.replaceAll('\\', '\\x5c'),
  ]);
}

export async function askToDeleteFolder(prefix: Bytes): Promise<void> {
  const stop = untilDialogChanges();
  const { rows, total } = await call('Page', { prefix }, stop);
  if (total > SLOW_SCAN_KEYS) notify(t.scanning(total));
  const { revision, keys, bytes, leasedKeys, kubernetesKey } = await call(
    'Summary',
    { prefix },
    stop,
  );
  if (kubernetesKey !== '') return showKubernetesRefusal(t.deleteFolder, kubernetesKey);
  if (keys === 0) throw new UserError(t.nothingToDelete);
  const canUndo = keys <= BULK.keys && bytes <= BULK.bytes;
  const hasUndoCommand = undoCommand(prefix, revision) !== undefined;
  const mayBeForbidden = canUndo && leasedKeys > 0 && !session().isRoot;
  const forbidden = await countForbidden(
    mayBeForbidden ? await readBelow(prefix, 0, stop) : [],
    stop,
  );
  ask({
    title: t.deleteTitle(keys),
    action: t.delete,
    isDanger: true,
    word: shown(prefix) || String(keys),
    body: (
      <>
        <SomeKeys keys={rows.map(({ key }) => key)} total={keys} />
        {canUndo ? (
          <UndoConditions leasedKeys={leasedKeys} forbidden={forbidden} />
        ) : (
          <p class="box warn">
            {t.tooLargeToUndo(BULK.keys, BULK.bytes)} {hasUndoCommand && t.undoCommandFollows}
          </p>
        )}
      </>
    ),
    command: mayReadAllBelow(prefix) ? etcdctl('del --prefix', [prefix]) : undefined,
    run: async () => {
      const { deleted, deletedAt } = await deleteFolder(prefix, revision);
      const text = t.folderDeleted(deleted, shown(prefix) || t.allKeys, deletedAt - 1);
      if (canUndo) notifyChange(text, { undo: () => showUndo(prefix, deletedAt) });
      else
        notifyChange(`${text} ${hasUndoCommand ? t.undoWith : ''}`, {
          command: undoCommand(prefix, deletedAt),
        });
    },
  });
}
