/** Operations of the store since the member was started, counted as etcd counts them. */
export class StoreCounters {
  /** Reads of a key or range, including txn compares and reads of previous values. */
  ranges = 0;
  puts = 0;
  /** Deletes of a key or range, whether they found something or not. */
  deletes = 0;
  /** Requests that did more than one read, put or delete. */
  txns = 0;
  /** Bytes of keys and values put. */
  putBytes = 0;
  #before = 0;

  /** The number of operations in the current request so far. */
  get ofRequest(): number {
    return this.ranges + this.puts + this.deletes - this.#before;
  }

  /** To be called when a request begins, or resumes after it has done `operations`. */
  begin(operations = 0): void {
    this.#before = this.ranges + this.puts + this.deletes - operations;
  }

  /** To be called when the current request has completed. */
  end(): void {
    if (this.ofRequest > 1) this.txns++;
  }
}
