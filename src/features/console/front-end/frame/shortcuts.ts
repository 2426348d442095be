/**
 * Single-key shortcuts. A control claims one with `data-key`, so only a control that is shown can be
 * pressed. No shortcut may write to the cluster, or open a form that Enter alone would submit.
 */
import { go, PAGES, type PageName } from './route.ts';
import { settings } from './settings.ts';

/** Pressing `g` and then this letter opens the page. */
export const PAGE_LETTERS: Readonly<Record<PageName, string>> = {
  cluster: 'c',
  keys: 'k',
  live: 'w',
  leases: 'l',
  clients: 'i',
  limits: 'q',
  access: 'a',
  usage: 'u',
  care: 'm',
  charts: 'h',
};

let previousKey = '';

export function onShortcut(event: KeyboardEvent): void {
  const { key, ctrlKey, metaKey, altKey } = event;
  const before = previousKey;
  previousKey = '';
  if (document.querySelector('dialog[open], :popover-open') !== null) return;
  if ((ctrlKey || metaKey) && key.toLowerCase() === 'k') return press('Ctrl+K', event);
  const isTyping = (event.target as Element).matches(
    'input:not([type=checkbox]), textarea, select',
  );
  // AltGr, which some keyboards need for brackets, comes as Ctrl and Alt together.
  if (isTyping || metaKey || ctrlKey !== altKey || settings.value.letters === 'off') return;
  previousKey = key;
  const page = PAGES.find((one) => before === 'g' && PAGE_LETTERS[one] === key);
  if (page === undefined) press(key, event);
  else go(page);
}

function press(key: string, event: KeyboardEvent): void {
  const control = [...document.querySelectorAll<HTMLElement>('[data-key]')].findLast(
    ({ dataset }) => dataset['key'] === key,
  );
  if (control === undefined) return;
  event.preventDefault();
  control.focus();
  control.click();
}

/** The list index after a navigation key press; undefined for other keys. */
export function moved(event: KeyboardEvent, at: number, length: number): number | undefined {
  const step = { ArrowDown: 1, ArrowUp: -1, PageDown: 20, PageUp: -20, End: length, Home: -length }[
    event.key
  ];
  if (step === undefined) return undefined;
  event.preventDefault();
  return Math.max(0, Math.min(length - 1, at + step));
}
