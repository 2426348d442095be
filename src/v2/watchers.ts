/** The active v2 watches, each on a node or a subtree. */
import { indexOf, type TreeEvent } from './event.ts';
import { isIn, type Scope } from './history.ts';
import { hidingAncestor, isBelow, parentOf, ROOT } from './paths.ts';
import { AUTH_DIRECTORY } from './rows.ts';

export interface Watch extends Scope {
  /** Events before this index are skipped. */
  readonly since: number;
  /** Called for each event until the watch is removed. */
  readonly tell: (event: TreeEvent) => void;
  /** Asked after each change of v2 auth. If it is false, the store closes the watch. */
  readonly isPermitted?: () => boolean;
  /** Called when the store closes the watch. */
  readonly end?: () => void;
}

export class Watchers {
  readonly #byPath = new Map<string, Set<Watch>>();
  #count = 0;
  /** The length of the longest path that was ever watched. */
  #pathLengthMax = 0;

  get count(): number {
    return this.#count;
  }

  add(watch: Watch): void {
    this.#byPath.getOrInsertComputed(watch.path, () => new Set()).add(watch);
    this.#count++;
    this.#pathLengthMax = Math.max(this.#pathLengthMax, watch.path.length);
  }

  remove(watch: Watch): void {
    const atPath = this.#byPath.get(watch.path);
    if (atPath?.delete(watch) !== true) return;
    if (atPath.size === 0) this.#byPath.delete(watch.path);
    this.#count--;
  }

  endWhere(matches: (watch: Watch) => boolean): void {
    for (const atPath of this.#byPath.values()) {
      for (const watch of atPath) {
        if (!matches(watch)) continue;
        this.remove(watch);
        watch.end?.();
      }
    }
  }

  tell(event: TreeEvent): void {
    if (event.isRefresh || this.#count === 0) return;
    if (isBelow(event.node.path, AUTH_DIRECTORY))
      this.endWhere(({ isPermitted }) => isPermitted?.() === false);
    for (const watch of this.#candidatesFor(event)) {
      if (indexOf(event) >= watch.since && isIn(watch, event)) watch.tell(event);
    }
  }

  /** The watches that may match the event: those on its path, an ancestor or a descendant. */
  #candidatesFor(event: TreeEvent): Watch[] {
    const { path, isDirectory } = event.node;
    const groups: Iterable<Watch>[] = [];
    // A watch on a directory does not see its hidden descendants.
    const hiding = hidingAncestor(path);
    for (let at = path; at !== hiding; at = parentOf(at)) {
      // Looking up every ancestor of a very deep path would take quadratic time.
      if (at.length <= this.#pathLengthMax) groups.push(this.#byPath.get(at) ?? []);
      if (at === ROOT) break;
    }
    if (isDirectory)
      for (const [at, atPath] of this.#byPath) if (isBelow(at, path)) groups.push(atPath);
    // `push(...group)` would overflow the stack with many watches on one path.
    return groups.flatMap((group) => [...group]);
  }
}
