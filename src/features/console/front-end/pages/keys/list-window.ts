/** The state of the virtualized key list: the visible rows, and the loaded page around them. */
import { signal } from '@preact/signals';
import { call } from '../../api/calls.ts';
import type { Answered } from '../../api/wire.ts';
import type { Bytes } from '../../bytes/text.ts';

/** Browsers limit an element's height, so a longer list scales its scroll position instead. */
const HEIGHT_MAX = 8_000_000;
/** Rows that are loaded above the first one on the screen. */
const LEAD = 60;

export type ListRow = Answered<'Page'>['rows'][number];

export class ListWindow {
  page: Answered<'Page'> | undefined;
  loadedMs = 0;
  error: unknown;
  /** `top` is the index of the first visible row, and `cursor` that of the focused row. */
  top = 0;
  cursor = 0;
  rowPx = 28;
  /** Rows that fit on the screen. */
  fit = 30;
  readonly #prefix: Bytes;
  readonly #changes = signal(0);
  #isLoading = false;
  #isStale = false;

  constructor(prefix: Bytes) {
    this.#prefix = prefix;
  }

  /** Renders the calling component again at every change. Being passed this object does not. Returns their count. */
  subscribe(): number {
    return this.#changes.value;
  }

  get total(): number {
    return this.page?.total ?? 0;
  }

  get heightPx(): number {
    return Math.min(this.total * this.rowPx, HEIGHT_MAX);
  }

  /** Pixels of scrolling for one row. */
  get scale(): number {
    return this.heightPx < HEIGHT_MAX
      ? this.rowPx
      : (HEIGHT_MAX - this.fit * this.rowPx) / (this.total - this.fit);
  }

  get positions(): number[] {
    const first = Math.floor(this.top);
    return Array.from(
      { length: Math.min(Math.ceil(this.fit) + 1, this.total - first) },
      (_, at) => first + at,
    );
  }

  row(position: number): ListRow | undefined {
    return this.page?.rows[position - this.page.position];
  }

  scrollTo(top: number): void {
    this.#place(top);
    if (this.positions.some((position) => this.row(position) === undefined)) void this.#load();
  }

  moveCursor(position: number): void {
    this.cursor = position;
    this.scrollTo(Math.max(position + 1 - this.fit, Math.min(this.top, position)));
  }

  /** Reloads the page, keeping the top key in place even if keys above it were added or deleted. */
  refresh(): Promise<void> {
    this.#isStale = this.#isLoading;
    return this.#load(this.top === 0 ? '' : this.row(Math.floor(this.top))?.key);
  }

  /** The initial load. Scrolls to `key`, unless it is on the first screen. */
  async open(key: Bytes): Promise<void> {
    await this.#load(key);
    if (this.cursor < this.fit - 1) this.scrollTo(0);
  }

  #place(top: number): void {
    this.top = Math.max(0, Math.min(top, this.total - this.fit));
    this.#changes.value++;
  }

  async #load(from = ''): Promise<void> {
    if (this.#isLoading) return;
    this.#isLoading = true;
    const first = Math.floor(this.top);
    let hasMoved = false;
    try {
      this.page = await call('Page', {
        prefix: this.#prefix,
        from,
        position: (from === '' ? first : 0) - LEAD,
      });
      this.loadedMs = Date.now();
      this.error = undefined;
      hasMoved = Math.floor(this.top) !== first;
      const shift = from === '' ? 0 : this.page.fromPosition - first;
      this.top += shift;
      this.cursor += shift;
    } catch (error) {
      this.error = error;
    }
    this.#isLoading = false;
    this.#place(this.top);
    if (this.#isStale) await this.refresh();
    else if (hasMoved) this.scrollTo(this.top);
  }
}
