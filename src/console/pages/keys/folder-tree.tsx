/** Folders with their counts. They exist only as beginnings of keys: nothing is ever written for one. */
import { useEffect, useState } from 'preact/hooks';
import { call } from '../../api/calls.ts';
import { useLoad } from '../../api/use-load.ts';
import { type Bytes, shown } from '../../bytes/text.ts';
import { go } from '../../frame/route.ts';
import { moved } from '../../frame/shortcuts.ts';
import { Failure } from '../../parts/states.tsx';
import { count } from '../../texts/numbers.ts';
import { t } from '../../texts/texts.ts';

interface TreeProps {
  /** The folder that is open. */
  folder: Bytes;
  separator: Bytes;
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
  const { parent, separator, level, onFailure } = props;
  const { result, error } = useLoad(
    (stop) => call('Children', { prefix: parent, separator, from }, stop),
    [from],
    30_000,
  );
  const [goesOn, setGoesOn] = useState(false);
  const { folders = [], next = '' } = result?.data ?? {};
  useEffect(() => {
    if (error !== undefined) onFailure(error);
    onEmpty?.(result !== undefined && folders.length === 0 && next === '');
  }, [result, error]);
  return (
    <>
      {folders.map((one) => (
        <Folder key={one.prefix} {...props} {...one} />
      ))}
      {next !== '' &&
        (goesOn ? (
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
  const { folder, parent, level } = props;
  const [isOpen, setOpen] = useState(false);
  const [isLeaf, setLeaf] = useState(false);
  useEffect(() => setOpen(isOpen || folder.startsWith(prefix)), [folder]);
  const onKeyDown = ({ key }: KeyboardEvent): void => {
    if (key === 'ArrowRight' || key === 'ArrowLeft') setOpen(key === 'ArrowRight');
  };
  const onClick = ({ target }: MouseEvent): void =>
    (target as Element).tagName === 'I' ? setOpen(!isOpen) : go('keys', { folder: prefix });
  return (
    <>
      <div
        role="treeitem"
        aria-level={level}
        aria-expanded={isLeaf ? undefined : isOpen}
        aria-selected={prefix === folder}
        tabIndex={-1}
        style={{ '--level': level }}
        onClick={onClick}
        onKeyDown={onKeyDown}
      >
        <i aria-hidden="true" />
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
        error={error}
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
          {t.allKeys}
        </div>
        <Level key={tries} {...props} parent="" level={2} onFailure={setError} />
      </div>
    </>
  );
}
