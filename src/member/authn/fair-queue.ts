/** A queue that serves names round robin, and the items of one name in arrival order. */
export class FairQueue<Item extends { readonly name: string }> {
  readonly #byName = new Map<string, Set<Item>>();

  add(item: Item): void {
    this.#byName.getOrInsert(item.name, new Set()).add(item);
  }

  /** Returns whether the item was queued. */
  remove(item: Item): boolean {
    const items = this.#byName.get(item.name);
    if (items?.delete(item) !== true) return false;
    if (items.size === 0) this.#byName.delete(item.name);
    return true;
  }

  take(): Item | undefined {
    const [items] = this.#byName.values();
    const [item] = items ?? [];
    if (items === undefined || item === undefined) return undefined;
    items.delete(item);
    this.#byName.delete(item.name);
    if (items.size > 0) this.#byName.set(item.name, items);
    return item;
  }
}
