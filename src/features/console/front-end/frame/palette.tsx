/** The command palette (`Ctrl+K`): finds pages, actions and keys, ignoring case. */
import { KeyRound } from 'lucide';
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { call } from '../api/calls.ts';
import { session } from '../api/session.ts';
import { useLoad } from '../api/use-load.ts';
import type { Answered } from '../api/wire.ts';
import { shown, typed } from '../bytes/text.ts';
import { type ClusterFacts, nameOf } from '../pages/cluster/cluster-facts.ts';
import { memberActions } from '../pages/cluster/member-actions.tsx';
import { type PaletteAction, pageActions } from '../parts/actions.ts';
import { closeDialog, Dialog } from '../parts/dialog.tsx';
import { Icon } from '../parts/icon.tsx';
import { attempt } from '../parts/notice.tsx';
import { Failure } from '../parts/states.tsx';
import { useSearch } from '../parts/use-search.ts';
import { t } from '../texts/texts.ts';
import { globalActions, PAGE_ICONS } from './global-actions.ts';
import { go, PAGES } from './route.ts';
import { moved } from './shortcuts.ts';

function commands(): PaletteAction[] {
  const onPage = pageActions();
  return [
    ...PAGES.map((page) => ({ label: t.pages[page], icon: PAGE_ICONS[page], run: () => go(page) })),
    ...onPage,
    ...globalActions().filter(({ label }) => !onPage.some((action) => action.label === label)),
  ];
}

function memberCommands(cluster: ClusterFacts): PaletteAction[] {
  return cluster.members.flatMap((member) =>
    memberActions(member, cluster)
      .filter((action) => action !== false)
      .map((action) => ({ ...action, subject: nameOf(member) })),
  );
}

/** Loads the member list, so that the palette offers member actions on every page. */
function useCommands() {
  const listed = useMemo(commands, []);
  const { result, error } = useLoad((stop) => call('Members', {}, stop), []);
  const unlisted = (result === undefined ? [] : memberCommands(result.data)).filter(
    ({ label, subject }) => !listed.some((one) => one.label === label && one.subject === subject),
  );
  return {
    items: [...listed, ...unlisted],
    isLoading: result === undefined && error === undefined,
  };
}

/**
 * Every word must occur, and one of them must begin a word of the label. So neither a key's name
 * matches "Delete", nor `do` matches "Undo". Chinese has no spaces, and matches anywhere.
 */
function matches({ label, subject = '' }: PaletteAction, text: string): boolean {
  const words = text.toLowerCase().trim().split(/\s+/);
  const whole = `${label} ${subject}`.toLowerCase();
  const spaced = ` ${label.toLowerCase()}`;
  return (
    words.every((word) => whole.includes(word)) &&
    words.some((word) => spaced.includes(/^[a-z]/.test(word) ? ` ${word}` : word))
  );
}

/** While a search is in flight, the previous hits that still match stay listed. */
function useKeyHits(text: string) {
  const search = useSearch('', session().readable.length === 0 ? '' : typed(text), 20);
  const previous = useRef<Answered<'Search'>['hits']>([]);
  const hits =
    search.result?.data.hits ??
    previous.current.filter(({ key }) => shown(key).toLowerCase().includes(text.toLowerCase()));
  previous.current = hits;
  const items = hits.map(
    ({ key, isDeleted }): PaletteAction => ({
      label: shown(key),
      icon: KeyRound,
      subject: isDeleted ? t.deleted : undefined,
      run: () => go('keys', { item: key }),
    }),
  );
  return {
    ...search,
    items,
    isSearching: search.result === undefined && search.error === undefined,
  };
}

function take({ run }: PaletteAction): void {
  closeDialog();
  void attempt(run);
}

export function Palette() {
  const [text, setText] = useState('');
  const [selected, setSelected] = useState(0);
  // Enter may come before the search result. It then takes effect when the result arrives.
  const [isEntered, setEntered] = useState(false);
  const keys = useKeyHits(text);
  const actions = useCommands();
  const items = [...actions.items.filter((one) => matches(one, text)), ...keys.items];
  const isSearching = keys.isSearching || actions.isLoading;
  const at = Math.min(selected, items.length - 1);
  useLayoutEffect(() => {
    if (!isEntered || (items[at] === undefined && isSearching)) return;
    setEntered(false);
    if (items[at] !== undefined) take(items[at]);
  });
  const onKeyDown = (event: KeyboardEvent): void => {
    if (event.key.startsWith('Arrow'))
      setSelected(Math.max(0, moved(event, at, items.length) ?? at));
    if (event.key !== 'Enter' || event.isComposing) return;
    event.preventDefault();
    setEntered(true);
  };
  return (
    <Dialog title={t.palette}>
      <input
        role="combobox"
        aria-label={t.palette}
        aria-expanded="true"
        aria-controls="found"
        aria-activedescendant={at < 0 ? undefined : `found-${at}`}
        placeholder={t.paletteHint}
        value={text}
        onKeyDown={onKeyDown}
        onInput={({ currentTarget }) => {
          setText(currentTarget.value);
          setSelected(0);
          setEntered(false);
        }}
      />
      <div id="found" role="listbox" aria-label={t.palette} class="options palette">
        {items.map((item, number) => (
          <div
            id={`found-${number}`}
            role="option"
            class={item.isDanger === true ? 'bad-text' : ''}
            aria-selected={number === at}
            onClick={() => take(item)}
            ref={(row) => {
              if (number === at) row?.scrollIntoView({ block: 'nearest' });
            }}
          >
            <Icon of={item.icon} />
            <span>{item.label}</span> <small>{item.subject}</small>
          </div>
        ))}
      </div>
      <Failure error={keys.error} retry={keys.reload} />
      <footer class="head">
        <p role="status" class="quiet">
          {isSearching ? t.searching : items.length === 0 && t.nothingFound}
          {keys.result?.data.more === true && t.firstHits(keys.items.length)}
        </p>
        <button type="button" onClick={closeDialog}>
          {t.close}
        </button>
      </footer>
    </Dialog>
  );
}
