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

/** A prefix leads to its own report, and a key to its page, which shows its history. */
export function linkOf({ name, isKey, isRest }: Row): string {
  return isRest ? href('keys', { folder: name }) : href(isKey ? 'keys' : 'usage', { item: name });
}
