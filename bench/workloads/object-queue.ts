/** An object, and the mod revision that its next write must compare. */
export interface ObjectVersion {
  readonly id: number;
  readonly modRevision: number;
}

/** A FIFO queue that stores two numbers per object, since it may hold a million. */
export class ObjectQueue {
  #incoming: number[] = [];
  /** Reversed, so that the oldest object is popped first. */
  #outgoing: number[] = [];

  push(id: number, modRevision: number): void {
    this.#incoming.push(id, modRevision);
  }

  shift(): ObjectVersion | undefined {
    if (this.#outgoing.length === 0) {
      this.#outgoing = this.#incoming.reverse();
      this.#incoming = [];
    }
    const id = this.#outgoing.pop();
    return id === undefined ? undefined : { id, modRevision: this.#outgoing.pop() as number };
  }
}
