/** Dialogs: one at a time, and a login over it. */
import { signal } from '@preact/signals';
import { type ComponentChildren, Fragment, type VNode } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { Objection } from '../api/calls.ts';
import { changesMade, session } from '../api/session.ts';
import { t } from '../texts/texts.ts';
import { Command, Field, submitted } from './controls.tsx';
import { Failure } from './states.tsx';

const current = signal<VNode | null>(null);
let opened = 0;

export function OpenDialog() {
  return <Fragment key={opened}>{current.value}</Fragment>;
}

export function openDialog(dialog: VNode): void {
  opened++;
  current.value = dialog;
}

export function closeDialog(): void {
  current.value = null;
}

export function Label() {
  const { label } = session();
  return label === '' ? null : (
    <span translate={false} class={/^prod|生产/i.test(label) ? 'tag alarm' : 'tag'}>
      {label}
    </span>
  );
}

/** With `stays`, Escape does not close it: something would be lost. */
export function Dialog({
  title,
  stays = false,
  children,
}: {
  title: string;
  stays?: boolean;
  children: ComponentChildren;
}) {
  const ref = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => {
    const dialog = ref.current;
    dialog?.showModal();
    // Closing gives the focus back to where it was.
    return () => dialog?.close();
  }, []);
  const onClose = (): void => {
    if (ref.current?.isConnected !== true) return;
    if (stays) ref.current.showModal();
    else closeDialog();
  };
  return (
    <dialog
      ref={ref}
      aria-label={title}
      onClose={onClose}
      onCancel={(event) => stays && event.preventDefault()}
    >
      <div class="head">
        <h2>{title}</h2>
        <Label />
      </div>
      {children}
    </dialog>
  );
}

interface FormProps {
  /** The text of the button that does it; without one there is only something to read. */
  action?: string | undefined;
  /** Returns false to keep the dialog open. */
  run?: (given: (name: string) => string) => unknown;
  /** Has to be typed first. */
  word?: string | undefined;
  /** The same for a shell. */
  command?: string;
  stays?: boolean;
  buttons?: ComponentChildren;
  children?: ComponentChildren;
}

export function Form({ action, run, word, command, stays = false, buttons, children }: FormProps) {
  const [{ isBusy, error }, setState] = useState<{ isBusy: boolean; error?: unknown }>({
    isBusy: false,
  });
  const submit = async (given: (name: string) => string): Promise<void> => {
    if (isBusy || action === undefined) return;
    const own = opened;
    setState({ isBusy: true });
    try {
      if (word !== undefined && given('word').trim() !== word.trim())
        throw new Objection(t.notTheWord(word));
      if ((await run?.(given)) !== false && own === opened && !stays) closeDialog();
      changesMade.value++;
      setState({ isBusy: false });
    } catch (failure) {
      setState({ isBusy: false, error: failure });
    }
  };
  return (
    <form onSubmit={(event) => void submit(submitted(event))}>
      {children}
      {word !== undefined && <Field label={t.typeWord(word)} name="word" autofocus />}
      <Failure error={error} />
      <footer>
        {!stays && (
          <button type="button" onClick={closeDialog}>
            {action === undefined ? t.close : t.cancel}
          </button>
        )}
        {buttons}
        {action !== undefined && (
          <button type="submit" class="main" aria-disabled={isBusy}>
            {isBusy ? t.working : action}
          </button>
        )}
      </footer>
      {command !== undefined && <Command line={command} />}
    </form>
  );
}

/** Opens a question. If `run` fails, the dialog says why, and keeps what was typed. */
export function ask({
  title,
  body,
  ...form
}: FormProps & { title: string; body?: ComponentChildren }): void {
  openDialog(
    <Dialog title={title}>
      <Form {...form}>{body}</Form>
    </Dialog>,
  );
}
