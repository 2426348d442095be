/**
 * Request ids, by which a member finds the request that waits for an applied entry. They are made
 * as etcd makes them (`pkg/idutil/id.go`): the 16 low bits of the member's id, then 48 bits that
 * begin with the start time in ms, times 256, and grow by one with each request. So the ids of two
 * members differ, and so do those of two runs of one member.
 */
import { assert } from '../../../base/assert.ts';
import { lowHalf, uint64Of } from '../../../base/halves.ts';
import type { LeaseId, MemberId } from '../../../base/ids.ts';

const SUFFIX_SIZE = 2 ** 48;

export class RequestIds {
  /** The member's bits, at their place in the high half. */
  readonly #prefix: number;
  #suffix: number;

  constructor(member: MemberId, startWallMs: number) {
    assert(startWallMs >= 0, 'the wall clock is after 1970');
    this.#prefix = lowHalf(member) << 16;
    this.#suffix = (Math.floor(startWallMs) * 256) % SUFFIX_SIZE;
  }

  next(): bigint {
    this.#suffix = this.#suffix + 1 < SUFFIX_SIZE ? this.#suffix + 1 : 0;
    return uint64Of(this.#suffix >>> 0, this.#prefix | (this.#suffix / 2 ** 32));
  }

  /** An id for a lease: made in the same way, and positive. */
  nextLease(): LeaseId {
    for (;;) {
      const id = BigInt.asUintN(63, this.next());
      if (id !== 0n) return id;
    }
  }
}
