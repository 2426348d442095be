/** Previews the changes of an import, a restore or an undo, and applies those that are ticked. */
import { useState } from 'preact/hooks';
import { endedLeases, type KeyChange, type StoredKey } from '../../api/keys.ts';
import { mayWrite } from '../../api/session.ts';
import type { KeyRecord } from '../../bytes/key-file.ts';
import { isKubernetes } from '../../bytes/kubernetes-signature.ts';
import { idText, shown } from '../../bytes/text.ts';
import { Button } from '../../parts/controls.tsx';
import { Dialog, Form } from '../../parts/dialog.tsx';
import { Diff } from '../../parts/value-view.tsx';
import { t } from '../../texts/texts.ts';

export interface PlannedChange extends KeyChange {
  /** A change with a warning is not ticked at first. */
  readonly warning?: string | undefined;
}

/** The puts that turn `present` into `wanted`. A key that has a lease keeps it. */
export function putsFor(
  wanted: readonly (KeyRecord & Pick<PlannedChange, 'warning'>)[],
  present: readonly StoredKey[],
): PlannedChange[] {
  const byKey = new Map(present.map((row) => [row.key, row]));
  return wanted
    .map(({ key, value, lease, warning }) => {
      const was = byKey.get(key);
      return { key, value, was, warning, lease: (was?.lease ?? 0n) || lease };
    })
    .filter(({ was, value }) => was?.value !== value);
}

/** Drops leases that no longer exist, with a warning: their keys would then never expire. */
export async function checkLeases(changes: readonly PlannedChange[]): Promise<PlannedChange[]> {
  const puts = changes.filter(
    ({ value, was, lease }) => value !== undefined && lease !== was?.lease,
  );
  const ended = await endedLeases(puts.map(({ lease }) => lease));
  return changes.map((one) =>
    one.value !== undefined && ended.has(one.lease)
      ? { ...one, lease: 0n, warning: t.leaseIsGone(idText(one.lease)) }
      : one,
  );
}

/** Why the server would reject a change. Only a preview: the server enforces both rules. */
function obstacleOf({ key, was, value }: KeyChange): string | undefined {
  if (isKubernetes(key, was?.value ?? '') || isKubernetes(key, value ?? ''))
    return t.managedByKubernetes;
  return mayWrite(key) ? undefined : t.notWritable;
}

function Row({
  change,
  isTicked,
  toggle,
}: {
  change: PlannedChange;
  isTicked: boolean;
  toggle: () => void;
}) {
  const { key, was, value, warning } = change;
  const [isOpen, setOpen] = useState(false);
  const obstacle = obstacleOf(change);
  const effect = (value === undefined && 'delete') || (was === undefined && 'create') || 'change';
  return (
    <div class="planned">
      <div class="head">
        <label class="check">
          <input
            type="checkbox"
            disabled={obstacle !== undefined}
            checked={isTicked}
            onChange={toggle}
          />{' '}
          <code>{shown(key)}</code>
        </label>
        <span
          class={`tag ${obstacle === undefined ? { delete: 'bad', create: 'good', change: '' }[effect] : ''}`}
        >
          {obstacle ?? t.would[effect]}
        </span>
        <Button isPressed={isOpen} act={() => setOpen(!isOpen)}>
          {t.changes}
        </Button>
      </div>
      {warning !== undefined && <p class="warn-text">{warning}</p>}
      {isOpen && <Diff name={key} before={was?.value} after={value} />}
    </div>
  );
}

interface PlanProps {
  title: string;
  note?: string | undefined;
  changes: readonly PlannedChange[];
  apply: (changes: readonly KeyChange[]) => Promise<void>;
}

export function Plan({ title, note, changes, apply }: PlanProps) {
  const [{ allowed, sorted }] = useState(() => ({
    allowed: changes.filter((one) => obstacleOf(one) === undefined),
    // Warnings come first, since only the first rows are shown.
    sorted: changes.toSorted(
      (a, b) => Number(a.warning === undefined) - Number(b.warning === undefined),
    ),
  }));
  const [ticked, setTicked] = useState(
    () =>
      new Set(allowed.filter(({ value, warning }) => value !== undefined && warning === undefined)),
  );
  const [rows, setRows] = useState(100);
  const toggle = (one: PlannedChange): void =>
    setTicked(new Set(ticked.delete(one) ? ticked : ticked.add(one)));
  const deletes = [...ticked].filter(({ value }) => value === undefined).length;
  return (
    <Dialog title={title}>
      <Form
        action={ticked.size === 0 ? undefined : t.changeKeys(ticked.size)}
        isDanger
        word={deletes > 1 ? String(deletes) : undefined}
        run={() => apply([...ticked])}
      >
        {note !== undefined && <p class="box warn">{note}</p>}
        <div class="head">
          <p>
            {t.differing(changes.length)} {changes.length > 0 && t.selected(ticked.size)}
          </p>
          {allowed.length > 1 && (
            <>
              <Button act={() => setTicked(new Set(allowed))}>{t.selectAll}</Button>
              <Button act={() => setTicked(new Set())}>{t.selectNone}</Button>
            </>
          )}
        </div>
        <div class="options">
          {sorted.slice(0, rows).map((one) => (
            <Row change={one} isTicked={ticked.has(one)} toggle={() => toggle(one)} />
          ))}
          {changes.length > rows && (
            <Button act={() => setRows(rows + 500)}>{t.andMore(changes.length - rows)}</Button>
          )}
        </div>
      </Form>
    </Dialog>
  );
}
