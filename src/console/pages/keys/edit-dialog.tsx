/** Edits a key. A save holds only if the key is still as it was opened; otherwise both versions are shown. */
import { useEffect, useState } from 'preact/hooks';
import { latin1 } from '../../../base/bytes.ts';
import { call, Objection } from '../../api/calls.ts';
import { change, type KeyChange } from '../../api/keys.ts';
import { nowMs, session } from '../../api/session.ts';
import type { Answered } from '../../api/wire.ts';
import { merged } from '../../bytes/changes.ts';
import { type Bytes, bytesOf, shown, typed, visible } from '../../bytes/text.ts';
import { FORMATTED_BYTES, indented, isJson, kindOf, readable } from '../../bytes/value.ts';
import { go, route } from '../../frame/route.ts';
import { Button, Field } from '../../parts/controls.tsx';
import { closeDialog, Dialog, Form, openDialog } from '../../parts/dialog.tsx';
import { Editor } from '../../parts/editor.tsx';
import { Diff } from '../../parts/value-view.tsx';
import { t } from '../../texts/texts.ts';
import { tellOfChanges } from './key-actions.tsx';

type Seen = KeyChange['was'];

interface Draft {
  readonly name: Bytes;
  readonly was: Seen;
  readonly value: Bytes;
}

/** For a new key, `name` is how its name begins. */
export function editKey(name: Bytes, was: Seen, value = was?.value ?? ''): void {
  openDialog(<Edit name={name} was={was} value={value} />);
}

async function save(draft: Draft): Promise<void> {
  const { name: key, was, value } = draft;
  const undoing = await change([{ key, was, value, lease: was?.lease ?? 0n }]);
  if (undoing === undefined)
    return openDialog(
      <Conflict draft={draft} theirs={(await call('History', { key })).versions[0]} />,
    );
  tellOfChanges(undoing);
  const { folder } = route.value;
  go('keys', { item: key, folder: key.startsWith(folder ?? '') ? folder : undefined });
}

function fromBase64(text: string): Bytes | undefined {
  try {
    return atob(text);
  } catch {
    return undefined;
  }
}

/** Has the browser ask before the page is left. */
function useUnsaved(isUnsaved: boolean): void {
  useEffect(() => {
    const hold = (event: Event): void => event.preventDefault();
    if (isUnsaved) addEventListener('beforeunload', hold);
    return () => removeEventListener('beforeunload', hold);
  }, [isUnsaved]);
}

function Hint({ text, was }: { text: string; was: Seen }) {
  if (/^<{7}$/m.test(text)) return <p class="box warn">{t.marksLeft}</p>;
  return isJson(was?.value ?? '') && !isJson(text) && <p class="box warn">{t.noJsonAnyMore}</p>;
}

function Edit({ name, was, value: first }: Draft) {
  const [isBinary] = useState(() => readable(first) === undefined);
  const [text, setText] = useState(() => readable(first) ?? btoa(first));
  const [key, setKey] = useState(shown(name));
  const value = isBinary ? fromBase64(text) : bytesOf(text);
  const isChanged = value !== (was?.value ?? '');
  useUnsaved(isChanged);
  const upload = async (input: HTMLInputElement): Promise<void> => {
    const [file] = input.files ?? [];
    if (file === undefined) return;
    input.setCustomValidity(file.size > session().requestBytesMax ? t.errors.tooLarge : '');
    if (input.reportValidity())
      editKey(typed(key), was, latin1(new Uint8Array(await file.arrayBuffer())));
    else setTimeout(() => input.setCustomValidity(''), 3000);
  };
  const run = (): Promise<void> => {
    if (value === undefined) throw new Objection(t.noBase64);
    return save({ name: typed(key), was, value });
  };
  const onKeyDown = ({ key: pressed, ctrlKey, metaKey, currentTarget }: KeyboardEvent): void => {
    if (pressed === 'Enter' && (ctrlKey || metaKey))
      (currentTarget as Element).closest('form')?.requestSubmit();
  };
  const [label, isNew] = [isBinary ? t.valueAsBase64 : t.value, was === undefined];
  return (
    <Dialog title={isNew ? t.newKey : shown(name)} stays={isChanged}>
      <Form action={t.save} run={run}>
        {isNew && (
          <Field
            label={t.key}
            value={key}
            required
            onInput={({ currentTarget }) => setKey(currentTarget.value)}
          />
        )}
        <div class="field" onKeyDown={onKeyDown}>
          {label}
          <Editor
            text={text}
            kind={kindOf('', first)}
            label={label}
            hasFocus={!isNew}
            onText={setText}
          />
        </div>
        <Field
          label={t.fromFile}
          type="file"
          onChange={({ currentTarget }) => void upload(currentTarget)}
        />
        <Hint text={text} was={was} />
        {was !== undefined && isChanged && text.length < FORMATTED_BYTES && (
          <Diff name={name} before={was.value} after={value} />
        )}
      </Form>
    </Dialog>
  );
}

/** Undefined if one of them is no text. JSON on one line is merged field by field. */
function mergeOf(values: readonly Bytes[]): Bytes | undefined {
  const texts = values.map(readable).filter((text) => text !== undefined);
  const isDense = texts.every((text) => isJson(text) && !text.trim().includes('\n'));
  const [base = '', mine = '', theirs] = isDense ? texts.map(indented) : texts;
  return theirs === undefined ? undefined : bytesOf(merged(base, mine, theirs));
}

function Conflict({
  draft,
  theirs,
}: {
  draft: Draft;
  theirs: Answered<'History'>['versions'][number] | undefined;
}) {
  const { name, was, value } = draft;
  const { revision = 0, author, isDelete } = theirs ?? {};
  const now =
    theirs === undefined || isDelete === true ? undefined : { ...theirs, modRevision: revision };
  const before = was?.value;
  const both = now && mergeOf([before ?? '', value, now.value]);
  useUnsaved(true);
  const buttons = (
    <>
      <Button act={closeDialog}>{t.useTheirs}</Button>
      {both !== undefined && <Button act={() => editKey(name, now, both)}>{t.merge}</Button>}
    </>
  );
  return (
    <Dialog title={t.savedFirst} stays>
      <Form
        action={t.saveOver(revision)}
        run={() => save({ ...draft, was: now })}
        buttons={buttons}
      >
        {author !== undefined && (
          <p>
            {t.changedBy(nowMs() - author.timeMs, visible(author.user) || t.noLogin, author.member)}
          </p>
        )}
        <div class="sides">
          <div>
            <h3>{t.yours}</h3>
            <Diff name={name} before={before} after={value} />
          </div>
          <div>
            <h3>{t.theirs}</h3>
            <Diff name={name} before={before} after={now?.value} />
          </div>
        </div>
      </Form>
    </Dialog>
  );
}
