/** The toast that reports the outcome of an action. */
import { signal } from '@preact/signals';
import { Play, Undo2, X } from 'lucide';
import { useEffect } from 'preact/hooks';
import { reloads } from '../api/freshness.ts';
import { mayChange } from '../api/session.ts';
import { route } from '../frame/route.ts';
import { t } from '../texts/texts.ts';
import { type Action, useActions } from './actions.ts';
import { Command } from './command.tsx';
import { Icon } from './icon.tsx';
import { Failure } from './states.tsx';

interface Extras {
  /** Offered for a minute, and only on the current page. It has no shortcut, since it writes. */
  readonly undo?: (() => unknown) | undefined;
  /** Continues an action that has stopped. The toast then stays until it is dismissed. */
  readonly resume?: (() => unknown) | undefined;
  /** A shell command to show, which also makes the toast stay. */
  readonly command?: string | undefined;
  readonly error?: unknown;
}

interface Toast extends Extras {
  readonly text?: string;
  readonly page?: unknown;
  /** The state of its action. After a failed or cancelled attempt, the toast stays for another. */
  readonly action?: 'running' | 'tried';
}

const SHOWN_MS = { plain: 6000, undo: 60_000 };

const notice = signal<Toast | undefined>(undefined);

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

export function notifyFailure(error: unknown): void {
  notice.value = { error };
}

export async function attempt(act: () => unknown): Promise<void> {
  try {
    await act();
  } catch (error) {
    notifyFailure(error);
  }
}

async function runAction(act: () => unknown): Promise<void> {
  const running: Toast = { ...notice.value, error: undefined, action: 'running' };
  notice.value = running;
  try {
    await act();
    if (notice.value === running) notice.value = { ...running, action: 'tried' };
  } catch (error) {
    notice.value = { ...running, error, action: 'tried' };
  }
}

export function Notice() {
  const current = notice.value;
  const { text, undo, resume, command, error, page, action } = current ?? {};
  const stays = (resume ?? command ?? action) !== undefined;
  const hasLeftPage = undo !== undefined && resume === undefined && page !== route.value.page;
  useEffect(() => {
    if (text === undefined || (stays && !hasLeftPage)) return undefined;
    const timer = setTimeout(
      dismiss,
      hasLeftPage ? 0 : SHOWN_MS[undo === undefined ? 'plain' : 'undo'],
    );
    return () => clearTimeout(timer);
  }, [current, hasLeftPage]);
  const offer = (label: string, icon: Action['icon'], act: Extras['undo']): Action | false =>
    act !== undefined &&
    mayChange() &&
    action !== 'running' && { label, icon, run: () => runAction(act) };
  const actions = useActions([offer(t.continue, Play, resume), offer(t.undo, Undo2, undo)], text);
  return (
    <div role="status" class="notice">
      {current !== undefined && !hasLeftPage && (
        <div class="box">
          <div>
            {text} {action === 'running' && t.working}
            <Failure error={error} />
            <Command line={command} />
          </div>
          {actions.map(({ label, icon, run }) => (
            <button key={label} type="button" onClick={run}>
              <Icon of={icon} />
              {label}
            </button>
          ))}
          <button type="button" class="square plain" aria-label={t.dismiss} onClick={dismiss}>
            <Icon of={X} />
          </button>
        </div>
      )}
    </div>
  );
}
