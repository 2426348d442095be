/**
 * A bit set of the revisions that a later one of their key may have superseded. Most rows are not
 * in it, and a scan then needs no lookup of their keys, which would miss the CPU's cache.
 */
import type { Revision } from '../../base/ids.ts';
import type { KeyIndex, RevisionPair } from '../key-index.ts';

const BITS_PER_ROW = 2;
/** After a peak of history, most nodes are free. Visiting them would cost more than lookups. */
const NODES_PER_ROW_MAX = 8;
/** So few nodes cost next to nothing. */
const NODES_MIN = 65_536;
/** Spreads the changes of a txn, whereas consecutive main revisions share a cache line. */
const SUB_FACTOR = 0x9e3779b1;

export class SupersededFilter {
  readonly #words: Int32Array;

  private constructor(rows: number) {
    this.#words = new Int32Array(2 ** Math.ceil(Math.log2(1 + (BITS_PER_ROW * rows) / 32)));
  }

  /**
   * Has every put that was superseded at `revision`, provided that the index has all rows of the
   * backend, and is not compacted meanwhile. Undefined if it would not pay off, or if `nextSlice`
   * resolves to false. `onAdd` gets the main revision of each.
   */
  static async of(
    index: KeyIndex,
    revision: Revision,
    nextSlice: () => Promise<boolean>,
    onAdd?: (main: Revision) => void,
  ): Promise<SupersededFilter | undefined> {
    if (index.historyCapacity > NODES_MIN + NODES_PER_ROW_MAX * index.heldRevisions)
      return undefined;
    const filter = new SupersededFilter(index.heldRevisions);
    const steps = index.visitOlderRevisions((main, sub) => {
      if (main > revision) return;
      filter.#add(bitOf(main, sub));
      onAdd?.(main);
    });
    while (steps.next().done !== true) if (!(await nextSlice())) return undefined;
    return filter;
  }

  mayHave({ main, sub }: RevisionPair): boolean {
    const bit = bitOf(main, sub);
    return ((this.#words[this.#wordOf(bit)] as number) & (1 << bit)) !== 0;
  }

  #add(bit: number): void {
    const word = this.#wordOf(bit);
    this.#words[word] = (this.#words[word] as number) | (1 << bit);
  }

  #wordOf(bit: number): number {
    return (bit >>> 5) & (this.#words.length - 1);
  }
}

function bitOf(main: Revision, sub: number): number {
  return ((main | 0) + Math.imul(sub, SUB_FACTOR)) | 0;
}
