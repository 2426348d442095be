/** Applies key changes, reports how far that got, and offers to undo or continue it. */
import { type Job, UserError } from '../../api/calls.ts';
import { change, inTransactions, type KeyChange, readKeys } from '../../api/keys.ts';
import { CallError, isInDoubt } from '../../api/transport.ts';
import { shown } from '../../bytes/text.ts';
import { openDialog, untilDialogChanges } from '../../parts/dialog.tsx';
import { notify, notifyChange } from '../../parts/notice.tsx';
import { t } from '../../texts/texts.ts';
import {
  byKey,
  changesFor,
  checkLeases,
  hasEffect,
  Plan,
  type PlannedChange,
} from './change-plan.tsx';

/** The action that a notice names. Without one, it names what happened to the keys. */
type Verb = 'imported' | 'restored' | 'reverted' | 'savedAnyway';

interface Operation {
  readonly verb?: Verb | undefined;
  /** The undo of the part that was applied before the operation stopped. */
  readonly earlier?: readonly KeyChange[];
  /** The changes that were not ticked in a preview. */
  readonly leftOut?: readonly KeyChange[];
}

/** A longer undo shows its progress in a dialog, where it can be stopped. */
const QUICK_TRANSACTIONS = 8;

/** The first key by name, and the number of others. */
function subjectOf(changes: readonly KeyChange[]): string {
  return t.keysNamed(shown(changes[0]?.key.slice(0, 200) ?? ''), changes.length - 1);
}

interface Preview extends Operation {
  readonly title: string;
  readonly note?: string | undefined;
  /** The user has already asked for exactly these changes. */
  readonly isConfirmed?: boolean;
}

/** Previews `changes`, unless `stop` aborts first. */
export async function showPlan(
  changes: readonly PlannedChange[],
  { title, note, isConfirmed = false, ...operation }: Preview,
  stop = untilDialogChanges(),
): Promise<void> {
  const checked = await checkLeases(changes, stop);
  stop.throwIfAborted();
  openDialog(
    <Plan
      title={title}
      note={note}
      changes={checked}
      ticksDeletes={isConfirmed}
      apply={(ticked, job) => {
        const leftOut = [
          ...(operation.leftOut ?? []),
          ...checked.filter((one) => !ticked.has(one)),
        ];
        return applyChanges([...ticked], { ...operation, leftOut }, job);
      }}
    />,
  );
}

/** The changes that are still needed. Those whose key another client has changed have a warning. */
async function rebased(changes: readonly KeyChange[], job?: Job): Promise<PlannedChange[]> {
  const present = byKey(await readKeys(changes, job));
  const wanted = changes.map(({ key, value, lease, was }) => ({
    key,
    value,
    lease,
    warning: was?.modRevision === present.get(key)?.modRevision ? undefined : t.changedSince,
  }));
  return changesFor(wanted, present);
}

/** Whether all of `puts` were written at `revision`. Once that is compacted, nothing says otherwise. */
async function wereWrittenAt(puts: readonly KeyChange[], revision: number): Promise<boolean> {
  try {
    const rows = await readKeys(puts, {}, revision);
    return rows.filter(({ modRevision }) => modRevision === revision).length === puts.length;
  } catch (error) {
    if ((error as Error).message.includes('compacted')) return true;
    throw error;
  }
}

/**
 * The undo of a transaction, if it turns out to have been applied although no response said so. One key
 * with the wanted value does not prove that, since another client may have made the same change.
 */
async function appliedOf(changes: readonly KeyChange[]): Promise<KeyChange[]> {
  const present = byKey(await readKeys(changes));
  const revisionOf = ({ key }: KeyChange): number => present.get(key)?.modRevision ?? Infinity;
  if (changes.some((one) => one.was?.modRevision === revisionOf(one))) return [];
  const puts = changes.filter(({ value }) => value !== undefined);
  // The transaction's guards make it the first write to each of its keys.
  const revision = Math.min(...puts.map(revisionOf));
  if (puts.length > 0 && (revision === Infinity || !(await wereWrittenAt(puts, revision))))
    return [];
  return changes
    .filter((one) => one.value === undefined || revisionOf(one) === revision)
    .filter((one) => !hasEffect({ ...one, was: present.get(one.key) }))
    .map(({ key, was }) => ({
      key,
      was: present.get(key),
      value: was?.value,
      lease: was?.lease ?? 0n,
    }));
}

async function resume(
  changes: readonly KeyChange[],
  operation: Operation,
  stop: AbortSignal,
): Promise<void> {
  const title = operation.verb === 'reverted' ? t.undo : t.continue;
  const needed = await rebased(changes, { stop });
  const { earlier = [] } = operation;
  if (needed.length === 0 && earlier.length > 0) return reportChanges(earlier, operation);
  await showPlan(needed, { ...operation, title, isConfirmed: true }, stop);
}

/** An undo needs a confirmation if a key would lose its lease, or if it may take long. */
async function undo(reverts: readonly KeyChange[], stop: AbortSignal): Promise<void> {
  if (reverts.length === 0) return notify(t.nothingToUndo);
  const isPlain =
    [...inTransactions(reverts)].length <= QUICK_TRANSACTIONS &&
    (await checkLeases(reverts)).every((one) => one.warning === undefined);
  const operation = { verb: 'reverted' } as const;
  await (isPlain ? applyChanges(reverts, operation) : resume(reverts, operation, stop));
}

function effectOf(reverts: readonly KeyChange[]): 'created' | 'deleted' | 'updated' {
  if (reverts.every(({ value }) => value === undefined)) return 'created';
  return reverts.every(({ was }) => was === undefined) ? 'deleted' : 'updated';
}

/** `reverts` are the changes that undo what was done. */
export function reportChanges(
  reverts: readonly KeyChange[],
  { verb, leftOut = [] }: Operation = {},
): void {
  const done = t.did[verb ?? effectOf(reverts)](subjectOf(reverts));
  notifyChange(leftOut.length === 0 ? done : done + t.leftOut(subjectOf(leftOut)), {
    undo: verb === 'reverted' ? undefined : () => undo(reverts, untilDialogChanges()),
  });
}

interface Stop {
  /** The changes that are not known to have been applied. They begin with those `inDoubt`. */
  readonly rest: readonly KeyChange[];
  readonly inDoubt: readonly KeyChange[];
  readonly error: unknown;
}

/** Both of its actions first find out what became of the transaction that is in doubt. */
function reportStop(operation: Operation, { rest, inDoubt, error }: Stop): void {
  const { verb, earlier = [] } = operation;
  const settled = (act: (reverts: KeyChange[], stop: AbortSignal) => Promise<void>) => async () => {
    const stop = untilDialogChanges();
    await act([...earlier, ...(await appliedOf(inDoubt))], stop);
  };
  notifyChange(t.stoppedAfter(earlier.length, earlier.length + rest.length), {
    error,
    undo: verb === 'reverted' ? undefined : settled(undo),
    resume: settled((reverts, stop) => resume(rest, { ...operation, earlier: reverts }, stop)),
  });
}

/** Resolves to the undo. Errors name the keys. */
async function applyGroup(group: readonly KeyChange[]): Promise<KeyChange[]> {
  const reverts = await change(group).catch((error: unknown) => {
    if (error instanceof CallError) error.subject = subjectOf(group);
    throw error;
  });
  if (reverts !== undefined) return reverts;
  const present = byKey(await readKeys(group));
  const changed = group.filter(
    ({ key, was }) => was?.modRevision !== present.get(key)?.modRevision,
  );
  throw new UserError(t.changedMeanwhile(subjectOf(changed.length > 0 ? changed : group)));
}

/**
 * Runs one guarded transaction after another. `stop` takes effect between them, so that each outcome
 * is known. Rejects if the first one is rejected, or a single change fails. Any other failure is part
 * of the report.
 */
export async function applyChanges(
  changes: readonly KeyChange[],
  operation: Operation = {},
  { stop, onProgress }: Job = {},
): Promise<void> {
  const { earlier = [] } = operation;
  const [reverts, total] = [[...earlier], earlier.length + changes.length];
  let [error, inDoubt]: [unknown, readonly KeyChange[]] = [undefined, []];
  for (const group of inTransactions(changes)) {
    if (group.length < total) onProgress?.(reverts.length, total);
    try {
      reverts.push(...(await applyGroup(group)));
    } catch (failure) {
      if (total > 1 && isInDoubt(failure)) inDoubt = group;
      else if (reverts.length === earlier.length) throw failure;
      error = failure;
    }
    if (error !== undefined || stop?.aborted === true) break;
  }
  if (reverts.length === total) return reportChanges(reverts, operation);
  const rest = changes.slice(reverts.length - earlier.length);
  reportStop({ ...operation, earlier: reverts }, { rest, inDoubt, error });
}
