/** Modal dialogs and their forms. One is open at a time, with the login on top of it. */
import { signal } from '@preact/signals';
import { type ComponentChildren, Fragment, type VNode } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { type Job, UserError } from '../api/calls.ts';
import { isDisconnected, reloads } from '../api/freshness.ts';
import { session } from '../api/session.ts';
import { t } from '../texts/texts.ts';
import { Command } from './command.tsx';
import { Field, type FormValues, formValues, submitted } from './controls.tsx';
import { notifyFailure } from './notice.tsx';
import { Failure } from './states.tsx';
import { useUnsaved } from './use-unsaved.ts';

const current = signal<VNode | null>(null);
let opened = 0;

export function OpenDialog() {
  return <Fragment key={opened}>{current.value}</Fragment>;
}

let turn = new AbortController();

/** Aborts when a dialog is next opened or closed. Work that ends in a dialog must stop then. */
export function untilDialogChanges(): AbortSignal {
  return turn.signal;
}

function show(dialog: VNode | null): void {
  turn.abort();
  turn = new AbortController();
  current.value = dialog;
}

export function openDialog(dialog: VNode): void {
  opened++;
  show(dialog);
}

export function closeDialog(): void {
  show(null);
}

export function Label() {
  const { label } = session();
  return label === '' ? null : (
    <span translate={false} class={/^prod|生产/i.test(label) ? 'tag alarm' : 'tag'}>
      {label}
    </span>
  );
}

/** The Enter that opened a dialog repeats if it is held, and would then submit that dialog. */
function ignoreHeldEnter(event: KeyboardEvent): void {
  if (
    event.key === 'Enter' &&
    event.repeat &&
    (event.target as Element).matches('input, select, button')
  )
    event.preventDefault();
}

/** With `stays`, Escape does not close the dialog, because input would be lost. */
export function Dialog({
  title,
  stays = false,
  hidesPage = false,
  children,
}: {
  title: string;
  stays?: boolean;
  hidesPage?: boolean;
  children: ComponentChildren;
}) {
  const ref = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => {
    const dialog = ref.current;
    dialog?.showModal();
    // Closing returns the focus to where it was.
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
      class={hidesPage ? 'hides-page' : undefined}
      aria-label={title}
      onClose={onClose}
      onKeyDown={ignoreHeldEnter}
      onCancel={(event) => stays && event.preventDefault()}
    >
      <div class="head">
        <h2>{title}</h2>
        <Label />
      </div>
      {isDisconnected.value && <p class="box bad">{t.errors.unreachable}</p>}
      {children}
    </dialog>
  );
}

interface FormProps {
  /** The label of the submit button. Without it, the dialog only shows information. */
  action?: string | undefined;
  run?: (values: FormValues, job: Job) => unknown;
  /** Makes the submit button red. Unless there is a `word`, Cancel gets the focus. */
  isDanger?: boolean;
  /** Must be typed to confirm. */
  word?: string | undefined;
  /** The equivalent shell command, or a function that derives it from the form's values. */
  command?: string | undefined | ((values: FormValues) => string | undefined);
  /** Omits Cancel, and keeps the dialog open after `run`. */
  stays?: boolean;
  buttons?: ComponentChildren;
  children?: ComponentChildren;
}

interface Submission {
  readonly isBusy: boolean;
  readonly progress?: readonly [done: number, total: number];
  readonly error?: unknown;
}

function useSubmission({ action, run, word, stays }: FormProps) {
  const [state, setState] = useState<Submission>({ isBusy: false });
  useUnsaved(state.progress !== undefined);
  const submit = async (values: FormValues): Promise<void> => {
    if (state.isBusy || action === undefined) return;
    const stop = untilDialogChanges();
    setState({ isBusy: true });
    try {
      if (word !== undefined && values('word').trim() !== word.trim())
        throw new UserError(t.notTheWord(word));
      await run?.(values, {
        stop,
        onProgress: (...progress) => setState((now) => (now.isBusy ? { ...now, progress } : now)),
      });
      if (!stop.aborted && stays !== true) closeDialog();
      setState({ isBusy: false });
    } catch (error) {
      setState({ isBusy: false, error });
      if (stop.aborted && error !== stop.reason) notifyFailure(error);
    }
    // Even a failed action may have changed something.
    reloads.value++;
  };
  return { ...state, submit };
}

export function Form(props: FormProps) {
  const { action, isDanger = false, word, command, stays = false, buttons, children } = props;
  const form = useRef<HTMLFormElement>(null);
  const [values, setValues] = useState(() => formValues(null));
  const { isBusy, progress, error, submit } = useSubmission(props);
  const readValues = (): void => {
    if (typeof command === 'function') setValues(() => formValues(form.current));
  };
  useLayoutEffect(readValues, []);
  return (
    <form ref={form} onInput={readValues} onSubmit={(event) => void submit(submitted(event))}>
      {children}
      {word !== undefined && <Field label={t.typeWord(word)} name="word" autofocus />}
      <Failure error={error} />
      {progress !== undefined && (
        <p>
          <progress aria-label={t.working} value={progress[0]} max={progress[1]} />{' '}
          {t.keysDone(...progress)}
        </p>
      )}
      <footer>
        {!stays && (
          <button type="button" autofocus={isDanger && word === undefined} onClick={closeDialog}>
            {action === undefined ? t.close : t.cancel}
          </button>
        )}
        {buttons}
        {action !== undefined && (
          <button type="submit" class={isDanger ? 'main danger' : 'main'} aria-disabled={isBusy}>
            {isBusy ? t.working : action}
          </button>
        )}
      </footer>
      <Command line={typeof command === 'function' ? command(values) : command} />
    </form>
  );
}

/** Opens a dialog with a form. If `run` fails, the dialog shows the error and keeps the input. */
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
