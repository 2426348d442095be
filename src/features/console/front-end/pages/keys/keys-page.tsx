/** The Keys page: folders, the keys in one, and one key. A narrow screen shows one pane at a time. */
import { Download, History, KeyRound, Radio, Trash, FolderTree as TreeIcon, X } from 'lucide';
import { useEffect, useState } from 'preact/hooks';
import { readBelow, readKey } from '../../api/keys.ts';
import { loadSession, mayWrite, mayWriteAllBelow, session } from '../../api/session.ts';
import { foldersOf } from '../../bytes/ranges.ts';
import { type Bytes, shown, typed } from '../../bytes/text.ts';
import { go, href, route } from '../../frame/route.ts';
import { settings } from '../../frame/settings.ts';
import type { ActionList } from '../../parts/actions.ts';
import { IconButton } from '../../parts/controls.tsx';
import { Buttons, Menu } from '../../parts/menu.tsx';
import { Empty, Loaded } from '../../parts/states.tsx';
import { useSearch } from '../../parts/use-search.ts';
import { t } from '../../texts/texts.ts';
import { askAsOf } from './as-of.tsx';
import { newKeyAction } from './edit-dialog.tsx';
import { FolderTree } from './folder-tree.tsx';
import { askToDeleteKeys, exportKeys, importAction } from './key-actions.tsx';
import { KeyDetail } from './key-detail.tsx';
import { KeyList } from './key-list.tsx';

function Hits({ folder, text }: { folder: Bytes; text: Bytes }) {
  const load = useSearch(folder, text, 1000);
  return (
    <Loaded of={load}>
      {({ hits, more }) => (
        <div class="hits">
          <p role="status">{more ? t.firstHits(hits.length) : t.keyCount(hits.length)}</p>
          {folder !== '' && (
            <p class="quiet">
              {t.searchedFolder(shown(folder))}{' '}
              <a href={href('keys', { folder: '' })}>{t.searchAll}</a>
            </p>
          )}
          {hits.map(({ key, isDeleted }) => (
            <a
              class="line"
              href={href('keys', { item: key, folder })}
              aria-current={key === route.value.item}
            >
              <code>{shown(key)}</code> {isDeleted && <small>{t.deleted}</small>}
            </a>
          ))}
        </div>
      )}
    </Loaded>
  );
}

function Selectable({ folder }: { folder: Bytes }) {
  const [chosen, setChosen] = useState<readonly Bytes[]>([]);
  const toggle = (key: Bytes): void =>
    setChosen(chosen.includes(key) ? chosen.filter((one) => one !== key) : [...chosen, key]);
  const readChosen = async () =>
    (await Promise.all(chosen.map(readKey))).filter((row) => row !== undefined);
  const exportChosen = async (): Promise<void> =>
    exportKeys(await readChosen(), folder, (await loadSession()).revision);
  const deleteChosen = async (): Promise<void> =>
    askToDeleteKeys(await readChosen(), () => setChosen([]));
  const actions: ActionList = [
    { label: t.export, icon: Download, run: exportChosen },
    chosen.every(mayWrite) && { label: t.delete, icon: Trash, isDanger: true, run: deleteChosen },
    { label: t.selectNone, icon: X, run: () => setChosen([]) },
  ];
  return (
    <>
      <KeyList folder={folder} chosen={chosen} toggle={toggle} />
      {chosen.length > 0 && (
        <div class="bar">
          <strong class="spacer">{t.selected(chosen.length)}</strong>
          <Buttons of={actions} subject={t.selected(chosen.length)} />
        </div>
      )}
    </>
  );
}

function Path({ folder, separator }: { folder: Bytes; separator: Bytes }) {
  const path = [...new Set(['', ...foldersOf(folder, separator), folder])];
  return (
    <nav class="path" aria-label={t.prefix}>
      {path.map((one, at) => (
        <a href={href('keys', { folder: one })}>
          {at === 0 ? t.allKeys : <code>{shown(one.slice(path[at - 1]?.length))}</code>}
        </a>
      ))}
    </nav>
  );
}

function folderActions(folder: Bytes): ActionList {
  const exportFolder = async (): Promise<void> => {
    const { revision } = await loadSession();
    exportKeys(await readBelow(folder, revision), folder, revision);
  };
  return [
    { label: t.asOf, icon: History, run: () => askAsOf(folder) },
    { label: t.exportFolder, icon: Download, run: exportFolder },
    importAction(folder),
    mayWriteAllBelow(folder) && {
      label: t.deleteFolder,
      icon: Trash,
      isDanger: true,
      run: async () => (await import('./folder-deletion.tsx')).askToDeleteFolder(folder),
    },
  ];
}

export function KeysPage() {
  const separator = typed(settings.value.separator);
  const { item, folder = foldersOf(item, separator).at(-1) ?? '' } = route.value;
  const [text, setText] = useState('');
  const [showsTree, setShowsTree] = useState(false);
  useEffect(() => setShowsTree(false), [folder, item]);
  const subject = shown(folder) || t.allKeys;
  if (session().readable.length === 0)
    return (
      <section class="box">
        <Empty icon={KeyRound} text={t.noReadableKeys} />
      </section>
    );
  return (
    <>
      <div class="bar">
        <span class="narrow">
          <IconButton
            icon={TreeIcon}
            label={t.folders}
            isPressed={showsTree}
            act={() => setShowsTree(!showsTree)}
          />
        </span>
        <Path folder={folder} separator={separator} />
        <input
          type="search"
          data-key="/"
          aria-label={t.findInNames}
          placeholder={t.findInNames}
          value={text}
          onInput={({ currentTarget }) => setText(currentTarget.value)}
        />
        <Buttons
          subject={subject}
          of={[
            { label: t.watchFolder, icon: Radio, shortcut: 'w', run: () => go('live', { folder }) },
            newKeyAction(folder),
          ]}
        />
        <Menu subject={subject} of={folderActions(folder)} />
      </div>
      <div class="panes" data-shows={(showsTree && 'tree') || (item === '' ? 'list' : 'detail')}>
        <section class="tree">
          <FolderTree
            key={separator}
            folder={folder}
            separator={separator}
            isRequested={showsTree}
          />
        </section>
        <section class="list">
          {text === '' ? (
            <Selectable key={folder} folder={folder} />
          ) : (
            <Hits folder={folder} text={typed(text)} />
          )}
        </section>
        {item !== '' && (
          <section class="detail">
            <KeyDetail key={item} name={item} folder={folder} />
          </section>
        )}
      </div>
    </>
  );
}
