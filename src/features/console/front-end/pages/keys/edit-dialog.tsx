/** The key editor. A save succeeds only if the key is unchanged since it was opened. */
import { Braces, Plus } from 'lucide';
import { useState } from 'preact/hooks';
import { call, type Job, UserError } from '../../api/calls.ts';
import { change, type KeyChange, unusableLeases } from '../../api/keys.ts';
import { mayWriteBelow, session } from '../../api/session.ts';
import { useLoad } from '../../api/use-load.ts';
import { hasConflictMarkers } from '../../bytes/changes.ts';
import { type Bytes, bytesOf, latin1, shown, typed } from '../../bytes/text.ts';
import {
  FORMATTED_BYTES,
  indented,
  isJson,
  kindOf,
  readable,
  type ValueKind,
} from '../../bytes/value.ts';
import { go, route } from '../../frame/route.ts';
import type { Action } from '../../parts/actions.ts';
import { Button, Field } from '../../parts/controls.tsx';
import { closeDialog, Dialog, Form, openDialog } from '../../parts/dialog.tsx';
import { Editor } from '../../parts/editor.tsx';
import { useUnsaved } from '../../parts/use-unsaved.ts';
import { Diff } from '../../parts/value-view.tsx';
import { t } from '../../texts/texts.ts';
import { reportChanges } from './apply-changes.tsx';
import { Conflict, type Draft } from './conflict-dialog.tsx';

function edit(draft: Draft): void {
  openDialog(<Edit draft={draft} />);
}

/** For a new key, `name` is the initial text of the name field. */
export function editKey(name: Bytes, was: KeyChange['was']): void {
  edit({ name, was, value: was?.value ?? '', lease: was?.lease ?? 0n });
}

export function newKeyAction(folder: Bytes): Action | false {
  return (
    mayWriteBelow(folder) && {
      label: t.newKey,
      icon: Plus,
      isMain: true,
      shortcut: 'n',
      run: () => editKey(folder, undefined),
    }
  );
}

/** A write that has been sent cannot be cancelled. After Cancel, only its outcome is reported. */
async function save(draft: Draft, { stop }: Job): Promise<void> {
  const { name: key, was, value, lease } = draft;
  const reverts = await change([{ key, was, value, lease }]);
  if (reverts === undefined) {
    const [{ versions }, unusable] = await Promise.all([
      call('History', { key }),
      unusableLeases([lease]),
    ]);
    if (stop?.aborted === true) throw new UserError(t.changedMeanwhile(shown(key)));
    return openDialog(
      <Conflict
        draft={draft}
        theirs={versions[0]}
        hasLeaseEnded={unusable.get(lease) === 'ended'}
        edit={edit}
        save={save}
      />,
    );
  }
  if (stop?.aborted === true) return reportChanges(reverts, { verb: 'savedAnyway' });
  const { folder } = route.value;
  closeDialog();
  go('keys', { item: key, folder: key.startsWith(folder ?? '') ? folder : undefined });
  reportChanges(reverts);
}

function fromBase64(text: string): Bytes | undefined {
  try {
    return atob(text);
  } catch {
    return undefined;
  }
}

/**
 * Guesses the syntax to highlight. Incomplete JSON counts as JSON, since it is still being typed.
 */
function syntaxOf(text: string): ValueKind {
  return /^\s*(?:\{|\[\s*[[{"\d\]])/.test(text) ? 'json' : kindOf('', bytesOf(text.slice(0, 1000)));
}

function Hint({ text, draft }: { text: string; draft: Draft }) {
  const syntax = useLoad(() => import('../../bytes/json-syntax.ts'), []).result?.data;
  if (draft.mergeBase !== undefined && hasConflictMarkers(text))
    return (
      <>
        <p class="box warn">{t.conflictMarkers}</p>
        <h3>{t.theirs}</h3>
        <Diff name={draft.name} before={draft.mergeBase} after={draft.was?.value} />
        <h3>{t.whatSaveChanges}</h3>
      </>
    );
  if (isJson(text) || !(isJson(draft.was?.value ?? '') || syntaxOf(text) === 'json')) return null;
  if (syntax === undefined) return null;
  const { line, column } = syntax.syntaxErrorIn(text);
  return <p class="box warn">{t.invalidJson(line, column)}</p>;
}

/** In the name field, Enter moves to the value: `n`, a stray word and Enter must not create a key. */
function onKeyDown(event: KeyboardEvent): void {
  const form = (event.currentTarget as Element).closest('form');
  if (event.key !== 'Enter' || event.isComposing) return;
  if (event.ctrlKey || event.metaKey) {
    event.preventDefault();
    form?.requestSubmit();
  } else if ((event.target as Element).matches('input')) {
    event.preventDefault();
    form?.querySelector<HTMLElement>('.editor')?.focus();
  }
}

function FileField({ onValue }: { onValue: (value: Bytes) => void }) {
  const load = async (input: HTMLInputElement): Promise<void> => {
    const [file] = input.files ?? [];
    if (file === undefined) return;
    input.setCustomValidity(file.size > session().requestBytesMax ? t.errors.tooLarge : '');
    if (input.reportValidity()) onValue(latin1(new Uint8Array(await file.arrayBuffer())));
    else setTimeout(() => input.setCustomValidity(''), 3000);
  };
  return (
    <Field
      label={t.fromFile}
      type="file"
      onChange={({ currentTarget }) => void load(currentTarget)}
    />
  );
}

function Edit({ draft }: { draft: Draft }) {
  const { name, was, value: first } = draft;
  const [isBinary] = useState(() => readable(first) === undefined);
  const [text, setText] = useState(() => readable(first) ?? btoa(first));
  const [replacements, setReplacements] = useState(0);
  const [key, setKey] = useState(shown(name));
  const value = isBinary ? fromBase64(text) : bytesOf(text);
  const isChanged = value !== (was?.value ?? '');
  useUnsaved(isChanged);
  const run = (_: unknown, job: Job): Promise<void> => {
    if (value === undefined) throw new UserError(t.noBase64);
    if (draft.mergeBase !== undefined && hasConflictMarkers(text))
      throw new UserError(t.resolveConflicts);
    return save({ ...draft, name: typed(key), value }, job);
  };
  const format = (): void => {
    setText(indented(text));
    setReplacements(replacements + 1);
  };
  const [label, isNew] = [isBinary ? t.valueAsBase64 : t.value, was === undefined];
  return (
    <Dialog title={isNew ? t.newKey : shown(name)} stays={isChanged}>
      <Form action={t.save} run={run}>
        <div class="stack" onKeyDown={onKeyDown}>
          {isNew && (
            <Field
              label={t.key}
              value={key}
              required
              onInput={({ currentTarget }) => setKey(currentTarget.value)}
            />
          )}
          <div class="field">
            {label}
            <Editor
              text={text}
              replacements={replacements}
              kind={syntaxOf(text)}
              label={label}
              hasFocus={!isNew}
              onText={setText}
            />
          </div>
        </div>
        <div class="bar">
          <FileField onValue={(loaded) => edit({ ...draft, name: typed(key), value: loaded })} />
          <span class="spacer" />
          {isJson(text) && (
            <Button icon={Braces} act={format}>
              {t.format}
            </Button>
          )}
        </div>
        <Hint text={text} draft={draft} />
        {was !== undefined && isChanged && text.length < FORMATTED_BYTES && (
          <Diff name={name} before={was.value} after={value} />
        )}
      </Form>
    </Dialog>
  );
}
