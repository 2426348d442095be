/** Changes of keys that can be undone, and their way into a file. */
import { fromLatin1 } from '../../../base/bytes.ts';
import { Objection } from '../../api/calls.ts';
import { change, inTransactions, type KeyChange } from '../../api/keys.ts';
import { session } from '../../api/session.ts';
import { type KeyAndValue, keyFileOf } from '../../bytes/key-file.ts';
import { type Bytes, shellWord, shown } from '../../bytes/text.ts';
import { download } from '../../parts/controls.tsx';
import { ask } from '../../parts/dialog.tsx';
import { tellChange } from '../../parts/notice.tsx';
import { t } from '../../texts/texts.ts';

const NAMES_SHOWN = 8;

export function tellOfChanges(undoing: readonly KeyChange[]): void {
  tellChange(t.keysChanged(undoing.length), () => carryOut(undoing));
}

/** One guarded transaction after the other, up to the first that finds a key changed. */
export async function carryOut(changes: readonly KeyChange[]): Promise<void> {
  const undoing: KeyChange[] = [];
  try {
    for (const group of inTransactions(changes)) {
      const back = await change(group);
      if (back === undefined) throw new Objection(t.changedMeanwhile(undoing.length));
      undoing.push(...back);
    }
  } finally {
    if (undoing.length > 0) tellOfChanges(undoing);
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
    <ul>
      {some.map((key) => (
        <li>
          <code>{shown(key)}</code>
        </li>
      ))}
      {total > some.length && <li>{t.andMore(total - some.length)}</li>}
    </ul>
  );
}

export function Restorable() {
  const { retentionMs } = session();
  return <p>{retentionMs > 0 ? t.restorableFor(retentionMs) : t.restorable}</p>;
}

export function askToDeleteKeys(
  rows: readonly (KeyChange['was'] & KeyAndValue)[],
  then?: () => void,
): void {
  const keys = rows.map(({ key }) => key);
  ask({
    title: t.deleteTitle(keys.length),
    action: t.delete,
    body: (
      <>
        <SomeKeys keys={keys} />
        <Restorable />
      </>
    ),
    ...(keys.length === 1
      ? { command: `etcdctl del -- ${shellWord(keys.join())}` }
      : { word: String(keys.length) }),
    run: () =>
      carryOut(rows.map((was) => ({ key: was.key, was, value: undefined, lease: 0n }))).then(then),
  });
}

export function exportKeys(rows: readonly KeyAndValue[]): void {
  download('keys.json', fromLatin1(keyFileOf(rows)));
}
