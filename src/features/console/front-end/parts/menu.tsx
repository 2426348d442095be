/** Actions as buttons and as a drop-down menu. Both also list them in the command palette. */
import { Ellipsis } from 'lucide';
import { useId, useRef } from 'preact/hooks';
import { moved } from '../frame/shortcuts.ts';
import { t } from '../texts/texts.ts';
import { type ActionList, useActions } from './actions.ts';
import { Button } from './controls.tsx';
import { Icon } from './icon.tsx';
import { attempt } from './notice.tsx';

interface ActionsProps {
  of: ActionList;
  /** What the actions apply to. */
  subject?: string;
}

export function Buttons({ of, subject }: ActionsProps) {
  return useActions(of, subject).map(({ label, run, shortcut, ...looks }) => (
    <Button key={shortcut ?? label} act={run} letter={shortcut} {...looks}>
      {label}
    </Button>
  ));
}

/** Upper bounds of a menu's size, which cannot be measured before it opens. */
const MENU_PX = { width: 280, item: 40 };

/** Opens beside its button, so no item is under the pointer. Destructive actions come last. */
export function Menu({ of, subject = '' }: ActionsProps) {
  const id = useId();
  const [button, menu] = [useRef<HTMLButtonElement>(null), useRef<HTMLDivElement>(null)];
  const actions = useActions(of, subject).toSorted(
    (a, b) => Number(a.isDanger ?? false) - Number(b.isDanger ?? false),
  );
  if (actions.length === 0) return null;
  const position = (): void => {
    const { top, right, bottom, left } = (button.current as Element).getBoundingClientRect();
    const { clientWidth, clientHeight } = document.documentElement;
    const isBelow = bottom + actions.length * MENU_PX.item < clientHeight || top < clientHeight / 2;
    const isLeftward = right > MENU_PX.width;
    Object.assign((menu.current as HTMLElement).style, {
      top: isBelow ? `${bottom + 4}px` : 'auto',
      bottom: isBelow ? 'auto' : `${clientHeight - top + 4}px`,
      left: isLeftward ? 'auto' : `${Math.max(0, Math.min(left, clientWidth - MENU_PX.width))}px`,
      right: isLeftward ? `${clientWidth - right}px` : 'auto',
    });
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    const items = [...(menu.current?.querySelectorAll('button') ?? [])];
    if (event.key === 'Tab') menu.current?.hidePopover();
    const at = items.indexOf(event.target as HTMLButtonElement);
    items[moved(event, at, items.length) ?? -1]?.focus();
  };
  const label = t.moreOf(subject);
  return (
    <>
      <button
        ref={button}
        type="button"
        class="square"
        aria-label={label}
        title={label}
        aria-haspopup="menu"
        popovertarget={id}
        onClick={position}
      >
        <Icon of={Ellipsis} />
      </button>
      <div ref={menu} id={id} popover="auto" role="menu" aria-label={label} onKeyDown={onKeyDown}>
        {actions.map((action, at) => (
          <button
            key={action.label}
            type="button"
            role="menuitem"
            class={action.isDanger === true ? 'danger' : ''}
            tabIndex={-1}
            autofocus={at === 0}
            onClick={() => {
              menu.current?.hidePopover();
              void attempt(action.run);
            }}
          >
            <Icon of={action.icon} />
            {action.label}
          </button>
        ))}
      </div>
    </>
  );
}
