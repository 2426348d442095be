/** Runs maintenance steps in order. They continue while another page of the console is open. */
import { computed, signal } from '@preact/signals';
import { reloads } from '../../api/freshness.ts';
import { lastSession, loadSession } from '../../api/session.ts';

/**
 * The name is `compact`, `disarm`, or the ID of a member to defragment. `run` resolves to a text if
 * the step had no effect.
 */
export type Step = readonly [name: string | bigint, run: () => Promise<string | undefined>];

export type StepState =
  | { readonly kind: 'pending' | 'working' | 'done' }
  | { readonly kind: 'idle'; readonly text: string }
  | { readonly kind: 'failed'; readonly error: unknown };

export const progress = signal<ReadonlyMap<Step, StepState>>(new Map());

export function isRunning(): boolean {
  return [...progress.value.values()].some(({ kind }) => kind === 'working');
}

export function forgetResults(): void {
  if (!isRunning()) progress.value = new Map();
}

// The results describe the database as the steps left it.
computed(() => lastSession.value?.hasNospaceAlarm).subscribe(forgetResults);

addEventListener('beforeunload', (event) => {
  if (isRunning() && lastSession.peek() !== undefined) event.preventDefault();
});

async function outcomeOf([, run]: Step): Promise<StepState> {
  try {
    const text = await run();
    return text === undefined ? { kind: 'done' } : { kind: 'idle', text };
  } catch (error) {
    return { kind: 'failed', error };
  }
}

/** Runs the steps that have not succeeded yet. One member's failure does not stop the others. */
export async function runOpenSteps(): Promise<void> {
  for (const [step, { kind }] of progress.value) {
    if (kind !== 'pending' && kind !== 'failed') continue;
    progress.value = new Map(progress.value).set(step, { kind: 'working' });
    const outcome = await outcomeOf(step);
    // If the step has cleared the alarm, that must be known before the step ends. The poll reports a failure.
    await loadSession().catch(() => undefined);
    progress.value = new Map(progress.value).set(step, outcome);
    reloads.value++;
    if (outcome.kind === 'failed' && typeof step[0] === 'string') return;
  }
}

export function runSteps(steps: readonly Step[]): Promise<void> {
  progress.value = new Map(steps.map((step) => [step, { kind: 'pending' }]));
  return runOpenSteps();
}
