/** Long work in slices: the caller may yield to the event loop after each step. */
export type Steps<Result = void> = Generator<undefined, Result, undefined>;

/** Runs all remaining steps in this turn. */
export function runSteps<Result>(steps: Steps<Result>): Result {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}

/** Runs the first step in this turn, and each further one after `nextTurn` has resolved. */
export async function runInTurns<Result>(
  steps: Steps<Result>,
  nextTurn: () => Promise<void>,
): Promise<Result> {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
    await nextTurn();
  }
}
