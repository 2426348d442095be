/** Line diffs and three-way merges of text. */
import { diffArrays } from 'diff';
import { isJson } from './value.ts';

/**
 * Diffing is quadratic in the number of edits, so beyond this, the whole text counts as replaced.
 */
const EDITS_MAX = 1000;
const CONTEXT_LINES = 3;

export interface ChangedLines {
  readonly sign: '+' | '−' | ' ';
  readonly lines: readonly string[];
}

function changes(before: string[], after: string[]): ChangedLines[] {
  const found = diffArrays(before, after, { maxEditLength: EDITS_MAX });
  if (found === undefined)
    return [
      { sign: '−', lines: before },
      { sign: '+', lines: after },
    ];
  return found.map(({ added, removed, value }) => ({
    sign: (added && '+') || (removed && '−') || ' ',
    lines: value,
  }));
}

/** The changed lines, with context. An undefined argument means that the key does not exist. */
export function difference(before: string | undefined, after: string | undefined): ChangedLines[] {
  return changes(before?.split('\n') ?? [], after?.split('\n') ?? []).map(({ sign, lines }) =>
    sign === ' ' && lines.length > 2 * CONTEXT_LINES + 1
      ? { sign, lines: [...lines.slice(0, CONTEXT_LINES), '⋯', ...lines.slice(-CONTEXT_LINES)] }
      : { sign, lines },
  );
}

/** For each line of `base`, and for its end: the lines at that position in `edit`. */
function edited(base: string[], edit: string[]): string[][] {
  const places: string[][] = [...base.map(() => []), []];
  let [at, replaced] = [0, 0];
  for (const { sign, lines } of changes(base, edit)) {
    if (sign === '−') at += lines.length;
    for (const [number, line] of lines.entries()) {
      if (sign === ' ') places[at++]?.push(line);
      if (sign === '+')
        places[at - replaced + Math.min(number, Math.max(replaced - 1, 0))]?.push(line);
    }
    replaced = sign === '−' ? lines.length : 0;
  }
  return places;
}

/** Splits JSON after each `{`, `[` and `,`, and before each `}` and `]`, keeping all whitespace. */
function fieldsOf(json: string): string[] {
  return json.match(/[}\]]?(?:"[^"\\]*(?:\\.[^"\\]*)*"|[^"{}[\],]+)*[{[,]?/g)?.slice(0, -1) ?? [];
}

/**
 * Applies both edits to `base`, by line, or by field for JSON on one line. Formatting is preserved.
 * Where both edits changed the same part, both versions appear between conflict markers, `mine` first.
 */
export function merged(base: string, mine: string, theirs: string): string {
  const isByField = [base, mine, theirs].every(
    (text) => isJson(text) && !text.trim().includes('\n'),
  );
  const split = (text: string): string[] => (isByField ? fieldsOf(text) : text.split('\n'));
  const [open, middle, close] = ['<<<<<<<', '=======', '>>>>>>>'].map((marker) =>
    isByField ? `\n${marker}\n` : marker,
  );
  const parts = split(base);
  const other = edited(parts, split(theirs));
  const same = (a: string[], b: string[]): boolean => JSON.stringify(a) === JSON.stringify(b);
  const places = edited(parts, split(mine)).map((own, at) => {
    const [was, their = []] = [parts.slice(at, at + 1), other[at]];
    if (same(own, was)) return their;
    return same(their, was) || same(their, own) ? own : [open, ...own, middle, ...their, close];
  });
  return places.flat().join(isByField ? '' : '\n');
}

export function hasConflictMarkers(text: string): boolean {
  return /^(?:<{7}|>{7})$/m.test(text);
}
