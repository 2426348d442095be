/** The names and links of a usage report's rows, for the picture and the tables. */
import type { Answered } from '../../api/wire.ts';
import { shown } from '../../bytes/text.ts';
import { href } from '../../frame/route.ts';
import { t } from '../../texts/texts.ts';

export type Report = Answered<'Usage'>;
export type Row = Report['rows'][number];

/** Leaves out the first `from` bytes. */
export function nameOf({ name, isKey, isRest }: Row, from = 0): string {
  if (isRest) return t.otherKeys('');
  return name === '' ? t.allKeys : shown(name.slice(from) || name) + (isKey ? '' : '*');
}

/** Like {@link nameOf}, but ends after the first path segment that no sibling has. */
export function distinctNameOf(row: Row, siblings: readonly Row[], from: number): string {
  const others = siblings.filter((other) => other !== row && !other.isRest);
  const isDistinct = (end: number): boolean =>
    end > from &&
    end < row.name.length &&
    !others.some(({ name }) => name.startsWith(row.name.slice(0, end)));
  const end = Array.from(row.name.matchAll(/\//g), ({ index }) => index + 1).find(isDistinct);
  if (end === undefined || row.isRest || others.length === 0) return nameOf(row, from);
  return `${shown(row.name.slice(from, end))}…`;
}

/** A prefix leads to its own report, and a key to its page, which shows its history. */
export function linkOf({ name, isKey, isRest }: Row): string {
  return isRest ? href('keys', { folder: name }) : href(isKey ? 'keys' : 'usage', { item: name });
}
