/** Keys: folders, the keys below one, and one key. On a narrow screen, one of them at a time. */
import { useEffect, useState } from 'preact/hooks';
import { readBelow, readKeys } from '../../api/keys.ts';
import { mayWrite, mayWriteBelow } from '../../api/session.ts';
import { foldersOf } from '../../bytes/ranges.ts';
import { type Bytes, shown, typed } from '../../bytes/text.ts';
import { go, href, route } from '../../frame/route.ts';
import { settings } from '../../frame/settings.ts';
import { Button, More } from '../../parts/controls.tsx';
import { Loaded } from '../../parts/states.tsx';
import { useSearch } from '../../parts/use-search.ts';
import { t } from '../../texts/texts.ts';
import { askAsOf, askToImport } from './change-plan.tsx';
import { editKey } from './edit-dialog.tsx';
import { askToDeleteFolder } from './folder-deletion.tsx';
import { FolderTree } from './folder-tree.tsx';
import { askToDeleteKeys, exportKeys } from './key-actions.tsx';
import { KeyDetail } from './key-detail.tsx';
import { KeyList } from './key-list.tsx';

function Hits({ folder, text }: { folder: Bytes; text: Bytes }) {
  const load = useSearch(folder, text, 1000);
  return (
    <Loaded of={load}>
      {({ hits, more }) => (
        <div class="hits">
          <p role="status">{more ? t.firstHits(hits.length) : t.keyCount(hits.length)}</p>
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
  return (
    <>
      <KeyList folder={folder} chosen={chosen} toggle={toggle} />
      {chosen.length > 0 && (
        <div class="bar">
          {t.selected(chosen.length)}
          <Button act={async () => exportKeys(await readKeys(chosen))}>{t.export}</Button>
          {chosen.every(mayWrite) && (
            <Button act={async () => askToDeleteKeys(await readKeys(chosen), () => setChosen([]))}>
              {t.delete}
            </Button>
          )}
          <Button act={() => setChosen([])}>{t.selectNone}</Button>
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

export function KeysPage() {
  const separator = typed(settings.value.separator);
  const { item, folder = foldersOf(item, separator).at(-1) ?? '' } = route.value;
  const [text, setText] = useState('');
  const [showsTree, setShowsTree] = useState(false);
  useEffect(() => setShowsTree(false), [folder, item]);
  const mayPut = mayWriteBelow(folder);
  return (
    <>
      <div class="bar">
        <span class="narrow">
          <Button isPressed={showsTree} act={() => setShowsTree(!showsTree)}>
            {t.folders}
          </Button>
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
        {mayPut && (
          <Button isMain letter="n" act={() => editKey(folder, undefined)}>
            {t.newKey}
          </Button>
        )}
        <Button letter="w" act={() => go('live', { folder })}>
          {t.watchFolder}
        </Button>
        <More label={t.moreOf(shown(folder) || t.allKeys)}>
          <Button act={() => askAsOf(folder)}>{t.asOf}</Button>
          <Button act={async () => exportKeys(await readBelow(folder))}>{t.exportFolder}</Button>
          {mayPut && (
            <>
              <Button act={askToImport}>{t.import}</Button>
              <Button act={() => askToDeleteFolder(folder)}>{t.deleteFolder}</Button>
            </>
          )}
        </More>
      </div>
      <div class="panes" data-shows={(showsTree && 'tree') || (item === '' ? 'list' : 'detail')}>
        <section class="tree">
          <FolderTree key={separator} folder={folder} separator={separator} />
        </section>
        <section class="list">
          {text === '' ? (
            <Selectable key={folder} folder={folder} />
          ) : (
            <Hits folder={folder} text={typed(text)} />
          )}
        </section>
        <section class="detail">
          {item === '' ? (
            <p class="quiet">{t.chooseKey}</p>
          ) : (
            <KeyDetail key={item} name={item} folder={folder} />
          )}
        </section>
      </div>
    </>
  );
}
