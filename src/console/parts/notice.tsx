/** The line at the foot of the page that says what has happened. It stays until the next one. */
import { signal } from '@preact/signals';
import { changesMade } from '../api/session.ts';
import { t } from '../texts/texts.ts';
import { Failure } from './states.tsx';

const notice = signal<
  { text?: string; undo?: (() => unknown) | undefined; error?: unknown } | undefined
>(undefined);

export function tell(text: string, undo?: () => unknown): void {
  notice.value = { text, undo };
}

/** Says what was changed, and has all that is shown loaded again. */
export function tellChange(text: string, undo?: () => unknown): void {
  changesMade.value++;
  tell(text, undo);
}

export async function attempt(act: () => unknown): Promise<void> {
  try {
    await act();
  } catch (error) {
    notice.value = { error };
  }
}

export function Notice() {
  const { text, undo, error } = notice.value ?? {};
  return (
    <div role="status" class="notice">
      {notice.value !== undefined && (
        <div class="box bar">
          <span>{text}</span>
          <Failure error={error} />
          {undo !== undefined && (
            <button type="button" data-key="u" onClick={() => void attempt(undo)}>
              {t.undo}
            </button>
          )}
          <button
            type="button"
            onClick={() => {
              notice.value = undefined;
            }}
          >
            {t.dismiss}
          </button>
        </div>
      )}
    </div>
  );
}
