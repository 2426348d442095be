/** Deletes, exports and imports keys. */

import { Upload } from 'lucide';
import { fromLatin1 } from '../../../../../base/bytes.ts';
import { UserError } from '../../api/calls.ts';
import { etcdctl } from '../../api/commands.ts';
import { type KeyChange, unusableLeases } from '../../api/keys.ts';
import { mayWriteBelow, session } from '../../api/session.ts';
import { type KeyRecord, keyFileOf } from '../../bytes/key-export.ts';
import { isKubernetes } from '../../bytes/kubernetes-signature.ts';
import { type Bytes, shown } from '../../bytes/text.ts';
import type { Action } from '../../parts/actions.ts';
import { ask } from '../../parts/dialog.tsx';
import { downloadBytes } from '../../parts/download.ts';
import { t } from '../../texts/texts.ts';
import { applyChanges } from './apply-changes.tsx';

const NAMES_SHOWN = 8;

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

/** The number of `rows` whose lease the user may not use. */
export async function countForbidden(
  rows: readonly KeyRecord[],
  stop?: AbortSignal,
): Promise<number> {
  if (session().isRoot) return 0;
  const unusable = await unusableLeases(
    rows.map(({ lease }) => lease),
    stop,
  );
  return rows.filter(({ lease }) => unusable.get(lease) === 'forbidden').length;
}

/** The conditions under which deleted keys can be written back. */
export function UndoConditions({
  leasedKeys,
  forbidden,
}: {
  leasedKeys: number;
  forbidden: number;
}) {
  const { retentionMs, hasNospaceAlarm } = session();
  if (hasNospaceAlarm) return <p class="box warn">{t.noUndoWhenFull}</p>;
  if (forbidden > 0) return <p class="box warn">{t.undoLosesLeases(forbidden)}</p>;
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

export async function askToDeleteKeys(
  rows: readonly (KeyChange['was'] & KeyRecord)[],
  then?: () => void,
): Promise<void> {
  const keys = rows.map(({ key }) => key);
  if (keys.length === 0) throw new UserError(t.nothingToDelete);
  const managed = rows.find(({ key, value }) => isKubernetes(key, value));
  if (managed !== undefined) return showKubernetesRefusal(t.delete, managed.key);
  const forbidden = await countForbidden(rows);
  ask({
    title: t.deleteTitle(keys.length),
    action: t.delete,
    isDanger: true,
    body: (
      <>
        <SomeKeys keys={keys} />
        <UndoConditions
          leasedKeys={rows.filter(({ lease }) => lease !== 0n).length}
          forbidden={forbidden}
        />
      </>
    ),
    ...(keys.length === 1 ? { command: etcdctl('del', keys) } : { word: String(keys.length) }),
    run: (_, job) => {
      const deletes = rows.map((was) => ({ key: was.key, was, value: undefined, lease: 0n }));
      return applyChanges(deletes, {}, job).then(then);
    },
  });
}

export function exportKeys(rows: readonly KeyRecord[], folder: Bytes, revision: number): void {
  const subject = shown(folder) || 'keys';
  downloadBytes(fromLatin1(keyFileOf(rows, revision)), { subject, revision, extension: 'json' });
}

export function importAction(folder: Bytes): Action | false {
  const run = async () => (await import('./import-dialog.tsx')).askToImport();
  return mayWriteBelow(folder) && { label: t.import, icon: Upload, run };
}
