/** The toast that reports the outcome of an action. */
import { signal } from '@preact/signals';
import { Undo2, X } from 'lucide';
import { useEffect } from 'preact/hooks';
import { reloads } from '../api/freshness.ts';
import { mayChange } from '../api/session.ts';
import { route } from '../frame/route.ts';
import { t } from '../texts/texts.ts';
import { useActions } from './actions.ts';
import { Command } from './command.tsx';
import { Icon } from './icon.tsx';
import { Failure } from './states.tsx';

interface Extras {
  /** Offered for a minute, and only on the current page. It has no shortcut, since it writes. */
  readonly undo?: (() => unknown) | undefined;
  /** A shell command to show. The toast then stays until it is dismissed. */
  readonly command?: string | undefined;
}

const SHOWN_MS = { plain: 6000, undo: 60_000 };

const notice = signal<(Extras & { text?: string; error?: unknown; page?: unknown }) | undefined>(
  undefined,
);

function dismiss(): void {
  notice.value = undefined;
}

export function notify(text: string, extras: Extras = {}): void {
  notice.value = { text, ...extras, page: route.value.page };
}

/** Reports a change, and reloads everything that is shown. */
export function notifyChange(text: string, extras?: Extras): void {
  reloads.value++;
  notify(text, extras);
}

export async function attempt(act: () => unknown): Promise<void> {
  try {
    await act();
  } catch (error) {
    notice.value = { error };
  }
}

export function Notice() {
  const current = notice.value;
  const { text, undo, command, error, page } = current ?? {};
  const hasLeftPage = undo !== undefined && page !== route.value.page;
  useEffect(() => {
    if (text === undefined || command !== undefined) return undefined;
    const timer = setTimeout(
      dismiss,
      hasLeftPage ? 0 : SHOWN_MS[undo === undefined ? 'plain' : 'undo'],
    );
    return () => clearTimeout(timer);
  }, [current, hasLeftPage]);
  const run = (): unknown => {
    dismiss();
    return undo?.();
  };
  const [action] = useActions(
    [undo !== undefined && mayChange() && { label: t.undo, icon: Undo2, run }],
    text,
  );
  return (
    <div role="status" class="notice">
      {current !== undefined && !hasLeftPage && (
        <div class="box">
          <div>
            {text}
            <Failure error={error} />
            <Command line={command} />
          </div>
          {action !== undefined && (
            <button type="button" onClick={() => void attempt(run)}>
              <Icon of={Undo2} />
              {t.undo}
            </button>
          )}
          <button type="button" class="square plain" aria-label={t.dismiss} onClick={dismiss}>
            <Icon of={X} />
          </button>
        </div>
      )}
    </div>
  );
}
