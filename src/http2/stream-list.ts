import { assert } from '../base/assert.ts';
import type { Stream } from './stream.ts';

/** An intrusive doubly linked list with O(1) removal. A stream is in at most one list. */
export class StreamList {
  #first: Stream | undefined = undefined;
  #last: Stream | undefined = undefined;

  get first(): Stream | undefined {
    return this.#first;
  }

  add(stream: Stream): void {
    assert(stream.list === undefined, 'stream list: a stream must not be in two lists');
    stream.list = this;
    stream.previous = this.#last;
    if (this.#last === undefined) this.#first = stream;
    else this.#last.next = stream;
    this.#last = stream;
  }

  remove(stream: Stream): void {
    assert(stream.list === this, 'stream list: the stream to remove must be in this list');
    const { previous, next } = stream;
    if (previous === undefined) this.#first = next;
    else previous.next = next;
    if (next === undefined) this.#last = previous;
    else next.previous = previous;
    stream.previous = undefined;
    stream.next = undefined;
    stream.list = undefined;
  }

  checkInvariants(): void {
    let previous: Stream | undefined;
    for (let stream = this.#first; stream !== undefined; stream = stream.next) {
      assert(stream.list === this, 'stream list: each stream must point to this list');
      assert(stream.previous === previous, 'stream list: the next and previous links must agree');
      previous = stream;
    }
    assert(previous === this.#last, 'stream list: the tail must be the last stream');
  }
}
