/** `Ctrl+K`: finds pages, the actions of the page that is open, and keys. */
import { useMemo, useState } from 'preact/hooks';
import { shown, typed } from '../bytes/text.ts';
import { closeDialog, Dialog } from '../parts/dialog.tsx';
import { Failure } from '../parts/states.tsx';
import { useSearch } from '../parts/use-search.ts';
import { t } from '../texts/texts.ts';
import { go, PAGES } from './route.ts';
import { moved } from './shortcuts.ts';

function offered() {
  const buttons = [
    ...document.querySelectorAll<HTMLElement>('.bar button:not([data-key="Ctrl+K"])'),
  ];
  return [
    ...PAGES.map((page) => ({ name: t.pages[page], kind: t.page, run: () => go(page) })),
    ...buttons.map((button) => ({
      name: button.textContent,
      kind: t.action,
      run: () => button.click(),
    })),
  ];
}

export function Palette() {
  const [text, setText] = useState('');
  const [at, setAt] = useState(0);
  const search = useSearch('', typed(text), 20);
  const items = [
    ...useMemo(offered, []).filter(({ name }) => name.toLowerCase().includes(text.toLowerCase())),
    ...(search.result?.data.hits ?? []).map(({ key, isDeleted }) => ({
      name: shown(key),
      kind: isDeleted ? t.deleted : t.key,
      run: () => go('keys', { item: key }),
    })),
  ];
  const take = (number: number): void => {
    if (number >= items.length) return;
    closeDialog();
    items[number]?.run();
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    if (event.key.startsWith('Arrow')) setAt(moved(event, at, items.length) ?? at);
    if (event.key !== 'Enter' || event.isComposing) return;
    event.preventDefault();
    take(at);
  };
  return (
    <Dialog title={t.findOrDo}>
      <input
        role="combobox"
        aria-label={t.findOrDo}
        aria-expanded="true"
        aria-controls="found"
        aria-activedescendant={at < items.length ? `found-${at}` : undefined}
        value={text}
        onKeyDown={onKeyDown}
        onInput={({ currentTarget }) => {
          setText(currentTarget.value);
          setAt(0);
        }}
      />
      <div id="found" role="listbox" aria-label={t.findOrDo} class="options">
        {items.map(({ name, kind }, number) => (
          <div
            id={`found-${number}`}
            role="option"
            aria-selected={number === at}
            onClick={() => take(number)}
            ref={(row) => {
              if (number === at) row?.scrollIntoView({ block: 'nearest' });
            }}
          >
            <code>{name}</code> <small>{kind}</small>
          </div>
        ))}
      </div>
      <Failure error={search.error} retry={search.reload} />
      <p role="status">
        {search.result === undefined ? t.searching : items.length === 0 && t.nothingFound}
      </p>
      <footer>
        <button type="button" onClick={closeDialog}>
          {t.close}
        </button>
      </footer>
    </Dialog>
  );
}
