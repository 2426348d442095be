/** Previews the changes of an import, a restore or an undo, and applies those that are ticked. */
import { useState } from 'preact/hooks';
import type { Job } from '../../api/calls.ts';
import { type KeyChange, type StoredKey, unusableLeases } from '../../api/keys.ts';
import { mayWrite } from '../../api/session.ts';
import { isKubernetes } from '../../bytes/kubernetes-signature.ts';
import { type Bytes, leaseText, shown } from '../../bytes/text.ts';
import { Button } from '../../parts/controls.tsx';
import { Dialog, Form } from '../../parts/dialog.tsx';
import { Diff } from '../../parts/value-view.tsx';
import { t } from '../../texts/texts.ts';

export interface PlannedChange extends KeyChange {
  /** A change with a warning is not ticked at first. */
  readonly warning?: string | undefined;
}

export const hasEffect = ({ was, value, lease }: KeyChange): boolean =>
  value !== was?.value || (was !== undefined && lease !== was.lease);

/** The changes that turn `present` into `wanted`. */
export function changesFor(
  wanted: readonly Omit<PlannedChange, 'was'>[],
  present: ReadonlyMap<Bytes, StoredKey>,
): PlannedChange[] {
  return wanted
    .map(({ key, value, lease, warning }) => ({
      key,
      value,
      lease,
      warning,
      was: present.get(key),
    }))
    .filter(hasEffect);
}

export const byKey = (rows: readonly StoredKey[]): Map<Bytes, StoredKey> =>
  new Map(rows.map((row) => [row.key, row]));

/** Drops the leases that cannot be used, with a warning: their keys would then never expire. */
export async function checkLeases(
  changes: readonly PlannedChange[],
  stop?: AbortSignal,
): Promise<PlannedChange[]> {
  const attaches = ({ value, was, lease }: KeyChange): boolean =>
    value !== undefined && lease !== was?.lease;
  const unusable = await unusableLeases(
    changes.filter(attaches).map(({ lease }) => lease),
    stop,
  );
  return changes
    .map((one) => {
      const obstacle = attaches(one) ? unusable.get(one.lease) : undefined;
      if (obstacle === undefined) return one;
      const warning = `${one.warning ?? ''} ${t.unusableLease[obstacle](leaseText(one.lease))}`;
      return { ...one, lease: 0n, warning };
    })
    .filter(hasEffect);
}

/** What a put does to the lease of its key. */
export function LeaseEffect({ was, value, lease }: Omit<KeyChange, 'key'>) {
  const held = was?.lease ?? 0n;
  if (value === undefined || (lease === 0n && held === 0n)) return null;
  if (lease === 0n) return <p>{t.losesLease(leaseText(held))}</p>;
  return (
    <p>
      {t.restoresLease(leaseText(lease))}{' '}
      {held !== 0n && held !== lease && t.leavesLease(leaseText(held))}
    </p>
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
      <LeaseEffect {...change} />
      {isOpen && <Diff name={key} before={was?.value} after={value} />}
    </div>
  );
}

interface PlanProps {
  title: string;
  note?: string | undefined;
  changes: readonly PlannedChange[];
  /** Whether deletions are ticked at first. */
  ticksDeletes: boolean;
  apply: (ticked: ReadonlySet<KeyChange>, job: Job) => Promise<void>;
}

export function Plan({ title, note, changes, ticksDeletes, apply }: PlanProps) {
  const [{ allowed, sorted }] = useState(() => ({
    allowed: changes.filter((one) => obstacleOf(one) === undefined),
    // Warnings come first, since only the first rows are shown.
    sorted: changes.toSorted(
      (a, b) => Number(a.warning === undefined) - Number(b.warning === undefined),
    ),
  }));
  const [ticked, setTicked] = useState(
    () =>
      new Set(
        allowed.filter(
          ({ value, warning }) => (ticksDeletes || value !== undefined) && warning === undefined,
        ),
      ),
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
        run={(_, job) => apply(ticked, job)}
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
