/** The folder tree, with key counts. A folder is only a key prefix, and is not stored. */
import { ChevronDown, ChevronRight, Database, Folder as FolderIcon } from 'lucide';
import { useEffect, useRef, useState } from 'preact/hooks';
import { call } from '../../api/calls.ts';
import { isDisconnected } from '../../api/freshness.ts';
import { useLoad } from '../../api/use-load.ts';
import { type Bytes, shown } from '../../bytes/text.ts';
import { go } from '../../frame/route.ts';
import { moved } from '../../frame/shortcuts.ts';
import { Icon } from '../../parts/icon.tsx';
import { Failure } from '../../parts/states.tsx';
import { count } from '../../texts/numbers.ts';
import { t } from '../../texts/texts.ts';

interface TreeProps {
  /** The folder that is open. */
  folder: Bytes;
  separator: Bytes;
  /** On a narrow screen, the tree is hidden until the user asks for it. */
  isRequested: boolean;
}

interface LevelProps extends TreeProps {
  parent: Bytes;
  level: number;
  onFailure: (error: unknown) => void;
}

function Level({
  from = '',
  onEmpty,
  ...props
}: LevelProps & { from?: Bytes; onEmpty?: (isEmpty: boolean) => void }) {
  const { folder, parent, separator, level, onFailure } = props;
  const { result, error } = useLoad(
    (stop) => call('Children', { prefix: parent, separator, from }, stop),
    [from],
    'keys',
  );
  const [goesOn, setGoesOn] = useState(false);
  const { folders = [], next = '' } = result?.data ?? {};
  useEffect(() => {
    onFailure(error);
    onEmpty?.(result !== undefined && folders.length === 0 && next === '');
  }, [result, error]);
  return (
    <>
      {folders.map((one) => (
        <Folder key={one.prefix} {...props} {...one} />
      ))}
      {next !== '' &&
        (goesOn || (folder.startsWith(parent) && folder >= next) ? (
          <Level {...props} from={next} />
        ) : (
          <div
            role="treeitem"
            class="quiet"
            aria-level={level}
            tabIndex={-1}
            style={{ '--level': level + 2 }}
            onClick={() => setGoesOn(true)}
          >
            {t.moreFolders}
          </div>
        ))}
    </>
  );
}

function Folder({ prefix, keys, ...props }: LevelProps & { prefix: Bytes; keys: number }) {
  const { folder, parent, level, isRequested } = props;
  // A row may stand for several nested folders, such as `/services/web/` for `/services/`.
  const isSelected = prefix.startsWith(folder) && folder.length > parent.length;
  const row = useRef<HTMLDivElement>(null);
  useEffect(() => {
    if (isSelected) row.current?.scrollIntoView({ block: 'nearest' });
  }, [isSelected, isRequested]);
  const [isOpen, setOpen] = useState(false);
  const [isLeaf, setLeaf] = useState(false);
  useEffect(() => setOpen(isOpen || folder.startsWith(prefix)), [folder]);
  const onKeyDown = ({ key }: KeyboardEvent): void => {
    if (key === 'ArrowRight' || key === 'ArrowLeft') setOpen(key === 'ArrowRight');
  };
  const onClick = ({ target }: MouseEvent): void =>
    (target as Element).closest('i') !== null ? setOpen(!isOpen) : go('keys', { folder: prefix });
  return (
    <>
      <div
        ref={row}
        role="treeitem"
        aria-level={level}
        aria-expanded={isLeaf ? undefined : isOpen}
        aria-selected={isSelected}
        tabIndex={-1}
        style={{ '--level': level }}
        onClick={onClick}
        onKeyDown={onKeyDown}
      >
        <i aria-hidden="true">{!isLeaf && <Icon of={isOpen ? ChevronDown : ChevronRight} />}</i>
        <Icon of={FolderIcon} />
        <code>{shown(prefix.slice(parent.length))}</code> <small>{count(keys)}</small>
      </div>
      {isOpen && <Level {...props} parent={prefix} level={level + 1} onEmpty={setLeaf} />}
    </>
  );
}

export function FolderTree(props: TreeProps) {
  const [error, setError] = useState<unknown>();
  const [tries, setTries] = useState(0);
  const onKeyDown = (event: KeyboardEvent): void => {
    const items = [
      ...(event.currentTarget as Element).querySelectorAll<HTMLElement>('[role=treeitem]'),
    ];
    const at = items.indexOf(event.target as HTMLElement);
    if (event.key === 'Enter') items[at]?.click();
    else items[moved(event, at, items.length) ?? -1]?.focus();
  };
  return (
    <>
      <Failure
        error={isDisconnected.value ? undefined : error}
        retry={() => {
          setError(undefined);
          setTries(tries + 1);
        }}
      />
      <div role="tree" aria-label={t.folders} onKeyDown={onKeyDown}>
        <div
          role="treeitem"
          aria-level={1}
          aria-selected={props.folder === ''}
          tabIndex={0}
          style={{ '--level': 2.5 }}
          onClick={() => go('keys', { folder: '' })}
        >
          <Icon of={Database} />
          {t.allKeys}
        </div>
        <Level key={tries} {...props} parent="" level={2} onFailure={setError} />
      </div>
    </>
  );
}
