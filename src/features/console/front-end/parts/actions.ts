/** The actions that are currently on the page, for the command palette. */
import type { IconNode } from 'lucide';
import { useLayoutEffect, useRef } from 'preact/hooks';

export interface Action {
  readonly label: string;
  readonly icon: IconNode;
  /** A failure is shown as a notification. */
  readonly run: () => unknown;
  readonly isDanger?: boolean;
  readonly isMain?: boolean;
  readonly shortcut?: string;
}

/** False entries are actions that are not available. */
export type ActionList = readonly (Action | false)[];

export interface PaletteAction extends Action {
  /** What the action applies to, such as a key or a member. */
  readonly subject?: string | undefined;
}

const mounted = new Set<{ current: readonly PaletteAction[] }>();

export function pageActions(): PaletteAction[] {
  return [...mounted].flatMap(({ current }) => current);
}

/** Lists the available `actions` in the palette while the component is mounted, and returns them. */
export function useActions(actions: ActionList, subject?: string): Action[] {
  const available = actions.filter((action) => action !== false);
  const entry = useRef<readonly PaletteAction[]>([]);
  entry.current = available.map((action) => ({ ...action, subject }));
  useLayoutEffect(() => {
    mounted.add(entry);
    return () => mounted.delete(entry);
  }, []);
  return available;
}
