import { shuffled } from '../small-cluster/scenarios.ts';

/** Lets the servers that run one scenario take turns, so that a noisy machine affects them alike. */
export class Turns {
  readonly #servers: number;
  readonly #actions: (() => Promise<void>)[] = [];
  readonly #finish: ((round: Promise<void>) => void)[] = [];

  constructor(servers: number) {
    this.#servers = servers;
  }

  /** Waits for an action of each server. They run one by one, in random order, and then all continue. */
  take(action: () => Promise<void>): Promise<void> {
    return new Promise((resolve) => {
      this.#actions.push(action);
      this.#finish.push(resolve);
      if (this.#actions.length < this.#servers) return;
      const round = runEach(shuffled(this.#actions.splice(0)));
      for (const finish of this.#finish.splice(0)) finish(round);
    });
  }
}

async function runEach(actions: readonly (() => Promise<void>)[]): Promise<void> {
  for (const action of actions) await action();
}
