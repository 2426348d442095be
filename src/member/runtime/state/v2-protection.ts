/**
 * Decides from whom the v2 API's keys are hidden (API-I24). They are stored as v3 keys, to which v2 auth
 * does not apply. Members without `--enable-v2` hold them too, so the answer comes from the store.
 */
import { type AuthStore, ROOT } from '../../../auth/index.ts';
import { fromLatin1, keySuccessor } from '../../../base/bytes.ts';
import type { Revision } from '../../../base/ids.ts';
import type { Caller, KeySpan, Restriction, Store } from '../../../mvcc/index.ts';
import { KeyValue } from '../../../pb/index.ts';
import {
  AUTH_ENABLED_KEY,
  AUTH_ROOT_KEY,
  decodeAuthEnabled,
  isRowKey,
  ROW_END,
  ROW_PREFIX,
  ROW_SPAN,
} from '../../../v2/index.ts';
import type { MemberEvents } from '../member-events.ts';

const KEY = fromLatin1(AUTH_ENABLED_KEY);

interface Source {
  readonly store: Pick<Store, 'browser' | 'currentRevision' | 'valuesAt'>;
  readonly auth: Pick<AuthStore, 'isEnabled' | 'hasRole'>;
  readonly events: Pick<MemberEvents, 'requestApplied' | 'stateReplaced'>;
  fatal(error: unknown): void;
}

export class V2Protection {
  /** Whether v2 auth is enabled. Also true while the row that tells is read from the disk. */
  isActive = false;
  readonly #member: Source;
  readonly #onChange: () => void;
  /** The last change of that row; 0 if there is none. A new object for each read of it. */
  #known: { readonly revision: Revision } = { revision: 0 };

  /** `onChange` is called before the next entry is applied. Call {@link load} once. */
  constructor(member: Source, onChange: () => void) {
    this.#member = member;
    this.#onChange = onChange;
    member.events.requestApplied.on(({ kind, request }) => {
      if (kind === 'put' && !isRowKey(request.key)) return;
      if (this.#lastChange() !== this.#known.revision) this.load();
    });
    member.events.stateReplaced.on(() => this.load());
  }

  /** The keys that this user must not find. The v3 role `root` is trusted with all data. */
  hiddenFrom(username: string): KeySpan | undefined {
    if (!this.isActive) return undefined;
    const { auth } = this.#member;
    return auth.isEnabled && auth.hasRole(username, ROOT) ? undefined : ROW_SPAN;
  }

  hides(key: Uint8Array, username: string): boolean {
    return this.hiddenFrom(username) !== undefined && isRowKey(key);
  }

  /** For a watch stream, whose user is known only once it has a watcher. */
  restrictionFor(username: () => string): Restriction {
    const applies = (): boolean => this.hiddenFrom(username()) !== undefined;
    return { start: ROW_PREFIX, end: ROW_END, applies };
  }

  /** `caller`, as the store must see it to read for this user. */
  readerFor(caller: Caller, username: string): Caller {
    const hidden = this.hiddenFrom(username);
    if (hidden === undefined) return caller;
    return {
      hidden,
      readsRows: caller.readsRows === true,
      get cancelled() {
        return caller.cancelled;
      },
    };
  }

  /** Whether a snapshot, which only `root` may download while v3 auth is enabled, would reveal them. */
  get forbidsSnapshots(): boolean {
    return this.isActive && !this.#member.auth.isEnabled;
  }

  load(): void {
    const { store } = this.#member;
    const known = (this.#known = { revision: this.#lastChange() });
    const use = ([row]: (Uint8Array | undefined)[]): void => {
      if (known === this.#known)
        this.#set(
          row !== undefined &&
            (decodeAuthEnabled(KeyValue.decode(row).value) ?? this.#hasRootUser()),
        );
    };
    if (known.revision === 0) return use([]);
    const rows = store.valuesAt([{ key: KEY, revision: store.currentRevision }]);
    if (!(rows instanceof Promise)) return use(rows);
    this.#set(true);
    rows.then(use).catch((error: unknown) => this.#member.fatal(error));
  }

  /** If the row that tells is invalid, v2 auth is taken to be enabled unless it cannot have been. */
  #hasRootUser(): boolean {
    const start = fromLatin1(AUTH_ROOT_KEY);
    return this.#member.store.browser.count([{ start, end: keySuccessor(start) }]) > 0;
  }

  #lastChange(): Revision {
    return this.#member.store.browser.changeAt(KEY, Infinity) ?? 0;
  }

  #set(isActive: boolean): void {
    if (isActive === this.isActive) return;
    this.isActive = isActive;
    this.#onChange();
  }
}
