/** A virtualized list of all keys under a folder: only the visible rows are rendered. */
import { KeyRound, Plus, Timer } from 'lucide';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { mayWriteBelow } from '../../api/session.ts';
import { useLoad } from '../../api/use-load.ts';
import { type Bytes, shown } from '../../bytes/text.ts';
import { go, route } from '../../frame/route.ts';
import { moved } from '../../frame/shortcuts.ts';
import { Button } from '../../parts/controls.tsx';
import { Icon } from '../../parts/icon.tsx';
import { Empty, Loaded } from '../../parts/states.tsx';
import { count, size } from '../../texts/numbers.ts';
import { t } from '../../texts/texts.ts';
import { editKey } from './edit-dialog.tsx';
import { type ListRow, ListWindow } from './list-window.ts';

interface ListProps {
  folder: Bytes;
  chosen: readonly Bytes[];
  toggle: (key: Bytes) => void;
}

export function KeyList(props: ListProps) {
  const { folder } = props;
  const [list] = useState(() => new ListWindow(folder));
  list.subscribe();
  const { reload } = useLoad(
    () => (list.page === undefined ? list.open(route.value.item) : list.refresh()),
    [],
    3000,
  );
  return (
    <Loaded
      of={{
        result: list.page && { data: list.total, timeMs: list.loadedMs },
        error: list.error,
        reload,
      }}
    >
      {(total) =>
        total > 0 ? (
          <Grid {...props} list={list} />
        ) : (
          <Empty icon={KeyRound} text={t.noKeys}>
            {mayWriteBelow(folder) && (
              <Button icon={Plus} act={() => editKey(folder, undefined)}>
                {t.firstKey}
              </Button>
            )}
          </Empty>
        )
      }
    </Loaded>
  );
}

function Grid({ list, ...props }: ListProps & { list: ListWindow }) {
  list.subscribe();
  const ref = useRef<HTMLDivElement>(null);
  /** The scroll position as it was last seen or set. */
  const known = useRef(0);
  useLayoutEffect(() => {
    const grid = ref.current as HTMLDivElement;
    const head = grid.firstElementChild as HTMLElement;
    const sizes = new ResizeObserver(() => {
      if (head.offsetHeight === 0) return;
      list.rowPx = head.getBoundingClientRect().height;
      list.fit = grid.clientHeight / list.rowPx - 1;
      known.current = grid.scrollTop;
      list.scrollTo(list.top);
    });
    for (const one of [grid, head]) sizes.observe(one);
    return () => sizes.disconnect();
  }, []);
  useLayoutEffect(() => {
    if (ref.current === null || Math.abs(known.current - list.top * list.scale) < 1) return;
    ref.current.scrollTop = list.top * list.scale;
    known.current = ref.current.scrollTop;
  });
  const onScroll = (): void => {
    if (ref.current === null || ref.current.scrollTop === known.current) return;
    known.current = ref.current.scrollTop;
    list.scrollTo(known.current / list.scale);
  };
  const { positions } = list;
  const cursor = positions.includes(list.cursor) ? list.cursor : Math.ceil(list.top);
  const onKeyDown = (event: KeyboardEvent): void => {
    const [to, row] = [moved(event, cursor, list.total), list.row(cursor)];
    if (to !== undefined) list.moveCursor(to);
    if (row === undefined || (event.key !== 'Enter' && event.key !== ' ')) return;
    event.preventDefault();
    if (event.key === ' ') props.toggle(row.key);
    else go('keys', { item: row.key, folder: props.folder });
  };
  return (
    <div
      ref={ref}
      role="grid"
      tabIndex={0}
      aria-label={t.pages.keys}
      aria-rowcount={list.total + 1}
      aria-activedescendant={`row-${cursor}`}
      onScroll={onScroll}
      onKeyDown={onKeyDown}
    >
      <div role="row" aria-rowindex={1}>
        {[t.keyCount(list.total), t.size, t.revision].map((head) => (
          <span role="columnheader">{head}</span>
        ))}
      </div>
      <div class="rows" role="rowgroup" style={{ height: `${list.heightPx}px` }}>
        <div style={{ top: `${list.top * list.scale - (list.top % 1) * list.rowPx}px` }}>
          {positions.map((position) => (
            <Row
              key={position}
              {...props}
              row={list.row(position)}
              position={position}
              onPointed={() => list.moveCursor(position)}
              hasCursor={position === cursor}
            />
          ))}
        </div>
      </div>
    </div>
  );
}

interface RowProps extends ListProps {
  /** Undefined while it is loading. */
  row: ListRow | undefined;
  position: number;
  hasCursor: boolean;
  onPointed: () => void;
}

function Row({ row, position, hasCursor, onPointed, folder, chosen, toggle }: RowProps) {
  const place = {
    id: `row-${position}`,
    role: 'row',
    'aria-rowindex': position + 2,
    class: hasCursor ? 'cursor' : '',
  } as const;
  if (row === undefined)
    return (
      <div {...place}>
        <span role="gridcell" class="grey" aria-label={t.loading} />
      </div>
    );
  const { key } = row;
  const onClick = ({ target }: MouseEvent): void => {
    onPointed();
    if ((target as Element).closest('i') !== null) toggle(key);
    else go('keys', { item: key, folder });
  };
  return (
    <div
      {...place}
      aria-selected={chosen.includes(key)}
      aria-current={key === route.value.item}
      onClick={onClick}
    >
      <span role="gridcell">
        <i aria-hidden="true" />
        <code>
          <bdo dir="ltr">{shown((key.slice(folder.length) || key).slice(-500))}</bdo>
        </code>
        {row.lease !== 0n && (
          <small role="img" aria-label={t.lease} title={t.lease}>
            <Icon of={Timer} />
          </small>
        )}
      </span>
      <data role="gridcell">{row.size < 0 ? '–' : size(row.size)}</data>
      <data role="gridcell">{count(row.revision)}</data>
    </div>
  );
}
