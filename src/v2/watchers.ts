/** The watches that wait for events, each for a node or for all below a directory. */
import { indexOf, type TreeEvent } from './event.ts';
import { isIn, type Scope } from './history.ts';
import { isBelow, isHiddenIn, parentOf, ROOT } from './paths.ts';

export interface Watch extends Scope {
  /** Events before this index are not wanted. */
  readonly since: number;
  /** Called for each event; the watch goes on until it is removed. */
  readonly tell: (event: TreeEvent) => void;
  /** Called when no event will come any more. */
  readonly end?: () => void;
}

export class Watchers {
  readonly #byPath = new Map<string, Set<Watch>>();
  #count = 0;

  get count(): number {
    return this.#count;
  }

  add(watch: Watch): void {
    const there = this.#byPath.get(watch.path);
    if (there === undefined) this.#byPath.set(watch.path, new Set([watch]));
    else there.add(watch);
    this.#count++;
  }

  remove(watch: Watch): void {
    const there = this.#byPath.get(watch.path);
    if (there?.delete(watch) !== true) return;
    if (there.size === 0) this.#byPath.delete(watch.path);
    this.#count--;
  }

  endAll(): void {
    for (const there of this.#byPath.values()) {
      for (const watch of there) {
        this.remove(watch);
        watch.end?.();
      }
    }
  }

  tell(event: TreeEvent): void {
    if (event.isRefresh || this.#count === 0) return;
    for (const watch of this.#concerned(event)) {
      if (indexOf(event) >= watch.since && isIn(watch, event)) watch.tell(event);
    }
  }

  /** The watches at the path of the event, above it, and below it. */
  #concerned(event: TreeEvent): Watch[] {
    const { path, isDirectory } = event.node;
    const watches: Watch[] = [];
    for (let at = path; ; at = parentOf(at)) {
      // Who watches a directory does not see what is hidden in it.
      if (at === path || !isHiddenIn(path, at)) watches.push(...(this.#byPath.get(at) ?? []));
      if (at === ROOT) break;
    }
    if (!isDirectory) return watches;
    for (const [at, there] of this.#byPath) if (isBelow(at, path)) watches.push(...there);
    return watches;
  }
}
