/** Runs `go-client/steady`: an application with etcd's Go client and all endpoints. */
import { GoProcess } from '../go-client.ts';
import { until } from '../until.ts';

export interface Outcome {
  /** Each lease has one `lease` outcome at the end, which fails if the lease was lost. */
  readonly kind: 'put' | 'get' | 'event' | 'renewal' | 'lease';
  /** Of the call, the watch or the lease, from 0. */
  readonly number: number;
  /** By `Date.now()`. For an event, that of its put. */
  readonly sentAtMs: number;
  readonly latencyMs: number;
  readonly error?: string;
}

export class SteadyGoClient extends GoProcess {
  get outcomes(): Outcome[] {
    return this.lines.map((line) => JSON.parse(line) as Outcome);
  }

  /** Waits until all streams are open and the calls have begun. */
  async untilSending(): Promise<void> {
    await until('the client sends', () => {
      this.checkNotFailed();
      return this.outcomes.some(({ kind }) => kind === 'put');
    });
  }
}
