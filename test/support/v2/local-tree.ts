/** The tree of a cluster that agrees at once, under a clock that stands still until it is moved. */
import { defined } from '../../../src/base/assert.ts';
import { KEYS_DIRECTORY } from '../../../src/features/v2/http/keys-json.ts';
import type { SharedTree } from '../../../src/features/v2/replicated-tree.ts';
import { actionOf, Replica, TreeError } from '../../../src/v2/index.ts';
import { RowStore } from './row-store.ts';

const NS_PER_MS = 1_000_000n;
const EXPIRY_MS = 500;

export class LocalTree implements SharedTree {
  replica = new Replica([KEYS_DIRECTORY]);
  readonly #store = new RowStore();
  readonly problem = undefined;
  nowNs = 1_800_000_000_123_456_789n;

  readonly whenReady: SharedTree['whenReady'] = (run) => run();
  readonly whenCurrent: SharedTree['whenCurrent'] = (run) => run();

  readonly write: SharedTree['write'] = (request, done) => {
    const { outcomes, changes } = this.replica.try([request], this.nowNs);
    if (changes !== undefined) this.replica.apply(this.#store.commit(changes));
    const outcome = defined(outcomes[0], 'one for each');
    if (outcome instanceof TreeError) this.replica.counters.countFailure(actionOf(request));
    done(outcome);
  };

  /** Time passes, and what has ended goes, as with members: every half second. */
  pass(ms: number): void {
    for (let left = ms; left > 0; left -= EXPIRY_MS) {
      this.nowNs += BigInt(Math.min(left, EXPIRY_MS)) * NS_PER_MS;
      const { changes } = this.replica.tryExpiry(this.nowNs);
      if (changes !== undefined) this.replica.apply(this.#store.commit(changes));
    }
  }
}
