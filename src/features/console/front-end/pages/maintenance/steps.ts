/** Runs maintenance steps in order. They continue while another page of the console is open. */
import { signal } from '@preact/signals';
import { reloads } from '../../api/freshness.ts';

/** The name is `compact`, `disarm`, or the ID of a member to defragment. */
export type Step = readonly [name: string | bigint, run: () => Promise<unknown>];

export const progress = signal<{ steps: readonly Step[]; done: number; error?: unknown }>({
  steps: [],
  done: 0,
});

export function isRunning(): boolean {
  const { steps, done, error } = progress.value;
  return done < steps.length && error === undefined;
}

addEventListener('beforeunload', (event) => isRunning() && event.preventDefault());

export async function runSteps(steps: readonly Step[], from = 0): Promise<void> {
  try {
    for (let done = from; done <= steps.length; done++) {
      progress.value = { steps, done };
      await steps[done]?.[1]();
      reloads.value++;
    }
  } catch (error) {
    progress.value = { ...progress.value, error };
  }
}
