/** Applies key changes, reports how far that got, and offers to undo or continue it. */
import { type Job, UserError } from '../../api/calls.ts';
import { change, inTransactions, type KeyChange, readKeys } from '../../api/keys.ts';
import { CallError } from '../../api/transport.ts';
import { shown } from '../../bytes/text.ts';
import { openDialog, untilDialogChanges } from '../../parts/dialog.tsx';
import { notifyChange } from '../../parts/notice.tsx';
import { t } from '../../texts/texts.ts';
import { byKey, changesFor, checkLeases, Plan, type PlannedChange } from './change-plan.tsx';

/** The action that a notice names. Without one, it names what happened to the keys. */
type Verb = 'imported' | 'restored' | 'reverted';

interface Operation {
  readonly verb?: Verb | undefined;
  /** The undo of the part that was applied before the operation stopped. */
  readonly earlier?: readonly KeyChange[];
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
      apply={(ticked, job) => applyChanges(ticked, operation, job)}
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

async function resume(changes: readonly KeyChange[], operation: Operation): Promise<void> {
  const stop = untilDialogChanges();
  const title = operation.verb === 'reverted' ? t.undo : t.continue;
  await showPlan(
    await rebased(changes, { stop }),
    { ...operation, title, isConfirmed: true },
    stop,
  );
}

/** An undo needs a confirmation if a key would lose its lease, or if it may take long. */
async function undo(reverts: readonly KeyChange[]): Promise<void> {
  const isPlain =
    [...inTransactions(reverts)].length <= QUICK_TRANSACTIONS &&
    (await checkLeases(reverts)).every((one) => one.warning === undefined);
  await (isPlain ? applyChanges : resume)(reverts, { verb: 'reverted' });
}

function effectOf(reverts: readonly KeyChange[]): 'created' | 'deleted' | 'updated' {
  if (reverts.every(({ value }) => value === undefined)) return 'created';
  return reverts.every(({ was }) => was === undefined) ? 'deleted' : 'updated';
}

/** `reverts` are the changes that undo what was done. */
export function reportChanges(reverts: readonly KeyChange[], verb?: Verb): void {
  notifyChange(t.did[verb ?? effectOf(reverts)](subjectOf(reverts)), {
    undo: verb === 'reverted' ? undefined : () => undo(reverts),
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
 * is known. Rejects only if the first one fails; a later failure is part of the report.
 */
export async function applyChanges(
  changes: readonly KeyChange[],
  { verb, earlier = [] }: Operation = {},
  { stop, onProgress }: Job = {},
): Promise<void> {
  const [reverts, total] = [[...earlier], earlier.length + changes.length];
  let error: unknown;
  try {
    for (const group of inTransactions(changes)) {
      if (group.length < total) onProgress?.(reverts.length, total);
      reverts.push(...(await applyGroup(group)));
      if (stop?.aborted === true) break;
    }
  } catch (failure) {
    if (reverts.length === earlier.length) throw failure;
    error = failure;
  }
  if (reverts.length === total) return reportChanges(reverts, verb);
  notifyChange(t.stoppedAfter(reverts.length, total), {
    error,
    undo: verb === 'reverted' ? undefined : () => undo(reverts),
    resume: () =>
      resume(changes.slice(reverts.length - earlier.length), { verb, earlier: reverts }),
  });
}
