/** Follows the oldest read in flight, since later ones may succeed from the page cache while it hangs. */
export class ReadProgress {
  readonly #reads = new Set<{ position: number }>();
  #steps = 0;

  /** See `Backend.readPosition`. */
  get position(): number | undefined {
    return this.#reads.values().next().value?.position;
  }

  /** `read` calls `step` whenever a part of it has completed. */
  async follow<T>(read: (step: () => void) => Promise<T>): Promise<T> {
    const followed = { position: ++this.#steps };
    this.#reads.add(followed);
    try {
      return await read(() => (followed.position = ++this.#steps));
    } finally {
      this.#reads.delete(followed);
    }
  }
}
