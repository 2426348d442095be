/** Differences between texts, by line, and the merge of two edits of one text. */
import { diffArrays } from 'diff';

/** Beyond so many changed lines, all of one text counts as replaced: the search takes their square. */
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

/** The changed lines with a few around them. Undefined stands for a key that is not there. */
export function difference(before: string | undefined, after: string | undefined): ChangedLines[] {
  return changes(before?.split('\n') ?? [], after?.split('\n') ?? []).map(({ sign, lines }) =>
    sign === ' ' && lines.length > 2 * CONTEXT_LINES + 1
      ? { sign, lines: [...lines.slice(0, CONTEXT_LINES), '⋯', ...lines.slice(-CONTEXT_LINES)] }
      : { sign, lines },
  );
}

/** For each line of `base`, and for its end: the lines that stand there after an edit. */
function edited(base: string[], text: string): string[][] {
  const places: string[][] = [...base.map(() => []), []];
  let [at, replaced] = [0, 0];
  for (const { sign, lines } of changes(base, text.split('\n'))) {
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

/** Both edits in one text. Where both have changed a line, both versions stand between marks, mine first. */
export function merged(base: string, mine: string, theirs: string): string {
  const lines = base.split('\n');
  const other = edited(lines, theirs);
  const same = (a: string[], b: string[]): boolean => JSON.stringify(a) === JSON.stringify(b);
  const places = edited(lines, mine).map((own, at) => {
    const [was, their = []] = [lines.slice(at, at + 1), other[at]];
    if (same(own, was)) return their;
    return same(their, was) || same(their, own)
      ? own
      : ['<<<<<<<', ...own, '=======', ...their, '>>>>>>>'];
  });
  return places.flat().join('\n');
}
