/** Shown when a save finds that the key exists already, or was changed or deleted since it was opened. */
import type { Job } from '../../api/calls.ts';
import type { KeyChange } from '../../api/keys.ts';
import { nowMs } from '../../api/session.ts';
import type { Answered } from '../../api/wire.ts';
import { type Bytes, bytesOf, leaseText, shown, visible } from '../../bytes/text.ts';
import { readable } from '../../bytes/value.ts';
import { Button, Consent } from '../../parts/controls.tsx';
import { closeDialog, Dialog, Form } from '../../parts/dialog.tsx';
import { useUnsaved } from '../../parts/use-unsaved.ts';
import { Diff } from '../../parts/value-view.tsx';
import { t } from '../../texts/texts.ts';
import { LeaseEffect } from './change-plan.tsx';

export interface Draft {
  readonly name: Bytes;
  /** The key as it was when the editor opened; undefined for a new key. */
  readonly was: KeyChange['was'];
  readonly value: Bytes;
  readonly lease: bigint;
  /** After a merge, the value from which both edits started. `value` may then have conflict markers. */
  readonly mergeBase?: Bytes | undefined;
}

interface ConflictProps {
  draft: Draft;
  theirs: Answered<'History'>['versions'][number] | undefined;
  hasLeaseEnded: boolean;
  edit: (draft: Draft) => void;
  save: (draft: Draft, job: Job) => Promise<void>;
}

/** Undefined unless all three values are text. */
function mergerOf(values: readonly (Bytes | undefined)[]): (() => Promise<Bytes>) | undefined {
  const [base, mine, theirs] = values.map((value) =>
    value === undefined ? undefined : readable(value),
  );
  if (base === undefined || mine === undefined || theirs === undefined) return undefined;
  return async () => bytesOf((await import('../../bytes/merge.ts')).merged(base, mine, theirs));
}

/** The draft, based on the key's current version. */
function rebase({ draft, theirs, hasLeaseEnded }: ConflictProps): Draft {
  if (theirs === undefined || theirs.isDelete)
    return { ...draft, was: undefined, lease: hasLeaseEnded ? 0n : draft.lease };
  // An edit keeps the key's lease, but a new key has none.
  const lease = draft.was === undefined ? draft.lease : theirs.lease;
  return { ...draft, was: { ...theirs, modRevision: theirs.revision }, lease };
}

/** Enter and Escape never lose the draft: the focus starts on the button that returns to it. */
export function Conflict(props: ConflictProps) {
  const { draft, theirs, hasLeaseEnded, edit, save } = props;
  const { name, was, value } = draft;
  const rebased = rebase(props);
  const [before, now] = [was?.value, rebased.was?.value];
  const kind = (now === undefined && 'deleted') || (was === undefined && 'exists') || 'changed';
  const merge = mergerOf([before, value, now]);
  const author = theirs?.author;
  useUnsaved(true);
  const buttons = (
    <>
      <Button hasFocus act={() => edit(draft)}>
        {t.keepEditing}
      </Button>
      {merge !== undefined && (
        <Button
          isMain
          act={async () => edit({ ...rebased, value: await merge(), mergeBase: before })}
        >
          {t.merge}
        </Button>
      )}
      <Button isDanger act={closeDialog}>
        {t.discard}
      </Button>
    </>
  );
  return (
    <Dialog title={t.conflicts[kind]} stays>
      <Form
        action={kind === 'deleted' ? t.recreate : t.overwrite}
        isDanger
        run={(_, job) => save(rebased, job)}
        buttons={buttons}
        stays
      >
        <p>
          <code>{shown(name)}</code>{' '}
          {author !== undefined && (
            <small>
              {t.changedBy(
                nowMs() - author.timeMs,
                visible(author.user) || t.anonymous,
                author.member,
              )}
            </small>
          )}
        </p>
        <div class="sides">
          <div>
            <h3>{t.yours}</h3>
            <Diff name={name} before={before} after={value} />
          </div>
          <div>
            <h3>{kind === 'exists' ? t.currentValue : t.theirs}</h3>
            <Diff name={name} before={before} after={now} />
          </div>
        </div>
        <LeaseEffect {...rebased} />
        {kind === 'deleted' && hasLeaseEnded && (
          <div class="box warn">
            <p>{t.unusableLease.ended(leaseText(draft.lease))}</p>
            <Consent label={t.withoutLease} />
          </div>
        )}
      </Form>
    </Dialog>
  );
}
