/** Applies key changes with an undo, deletes keys, and exports them. */
import { fromLatin1 } from '../../../../../base/bytes.ts';
import { UserError } from '../../api/calls.ts';
import { etcdctl } from '../../api/commands.ts';
import { change, inTransactions, type KeyChange } from '../../api/keys.ts';
import { session } from '../../api/session.ts';
import { type KeyRecord, keyFileOf } from '../../bytes/key-file.ts';
import { isKubernetes } from '../../bytes/kubernetes-signature.ts';
import { type Bytes, shown } from '../../bytes/text.ts';
import { ask, openDialog } from '../../parts/dialog.tsx';
import { downloadBytes } from '../../parts/download.ts';
import { notifyChange } from '../../parts/notice.tsx';
import { t } from '../../texts/texts.ts';
import { checkLeases, Plan } from './change-plan.tsx';

const NAMES_SHOWN = 8;

/** The first key by name, and the number of others. */
function subjectOf(changes: readonly KeyChange[]): string {
  return t.keysNamed(shown(changes[0]?.key.slice(0, 200) ?? ''), changes.length - 1);
}

/** An undo that would recreate a key without its lease needs the user's confirmation. */
async function undo(reverts: readonly KeyChange[]): Promise<void> {
  const changes = await checkLeases(reverts);
  if (changes.some(({ warning }) => warning !== undefined))
    return openDialog(<Plan title={t.undo} changes={changes} apply={applyChanges} />);
  await applyChanges(changes, (done) => notifyChange(t.undone(subjectOf(done))));
}

/** `reverts` are the changes that undo what was done. */
export function reportChanges(reverts: readonly KeyChange[]): void {
  const isDelete = reverts.every(({ was }) => was === undefined);
  notifyChange((isDelete ? t.keysDeleted : t.keysSaved)(subjectOf(reverts)), {
    undo: () => undo(reverts),
  });
}

/** Runs one guarded transaction after another, and stops at the first that finds a key changed. */
export async function applyChanges(
  changes: readonly KeyChange[],
  report = reportChanges,
): Promise<void> {
  const reverts: KeyChange[] = [];
  try {
    for (const group of inTransactions(changes)) {
      const applied = await change(group);
      if (applied === undefined) throw new UserError(t.changedMeanwhile(reverts.length));
      reverts.push(...applied);
    }
  } finally {
    if (reverts.length > 0) report(reverts);
  }
}

export function SomeKeys({
  keys,
  total = keys.length,
}: {
  keys: readonly Bytes[];
  total?: number;
}) {
  const some = keys.slice(0, NAMES_SHOWN);
  return (
    <ul class="key-names">
      {some.map((key) => (
        <li>
          <code>{shown(key)}</code>
        </li>
      ))}
      {total > some.length && <li>{t.andMore(total - some.length)}</li>}
    </ul>
  );
}

/** The conditions under which deleted keys can be written back. */
export function UndoConditions({ leasedKeys }: { leasedKeys: number }) {
  const { retentionMs, hasNospaceAlarm } = session();
  if (hasNospaceAlarm) return <p class="box warn">{t.noUndoWhenFull}</p>;
  return (
    <p>
      {t.undoable} {retentionMs > 0 && t.retention(retentionMs)}{' '}
      {leasedKeys > 0 && t.undoNeedsLeases(leasedKeys)}
    </p>
  );
}

export function showKubernetesRefusal(title: string, key: Bytes): void {
  const body = (
    <p class="box bad">
      {t.errors.kubernetes} <code>{shown(key)}</code>
    </p>
  );
  ask({ title, body });
}

export function askToDeleteKeys(
  rows: readonly (KeyChange['was'] & KeyRecord)[],
  then?: () => void,
): void {
  const keys = rows.map(({ key }) => key);
  if (keys.length === 0) throw new UserError(t.nothingToDelete);
  const managed = rows.find(({ key, value }) => isKubernetes(key, value));
  if (managed !== undefined) return showKubernetesRefusal(t.delete, managed.key);
  ask({
    title: t.deleteTitle(keys.length),
    action: t.delete,
    isDanger: true,
    body: (
      <>
        <SomeKeys keys={keys} />
        <UndoConditions leasedKeys={rows.filter(({ lease }) => lease !== 0n).length} />
      </>
    ),
    ...(keys.length === 1 ? { command: etcdctl('del', keys) } : { word: String(keys.length) }),
    run: () =>
      applyChanges(rows.map((was) => ({ key: was.key, was, value: undefined, lease: 0n }))).then(
        then,
      ),
  });
}

export function exportKeys(rows: readonly KeyRecord[], folder: Bytes, revision: number): void {
  const subject = shown(folder) || 'keys';
  downloadBytes(fromLatin1(keyFileOf(rows, revision)), { subject, revision, extension: 'json' });
}
