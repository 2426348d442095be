/** Line diffs of text. */
import { diffArrays } from 'diff';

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

export function hasConflictMarkers(text: string): boolean {
  return /^(?:<{7}|>{7})$/m.test(text);
}
