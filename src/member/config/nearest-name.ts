/** Finds "did you mean" suggestions for a mistyped name. */
import levenshtein from 'damerau-levenshtein';

/**
 * The name closest to `word`; undefined if none is within an edit distance of a third of its
 * length. Ignores case, `-` and `_`.
 */
export function nearestName(word: string, names: Iterable<string>): string | undefined {
  const target = normalize(word);
  let nearest: string | undefined;
  let minDistance = Math.floor(target.length / 3) + 1;
  for (const name of names) {
    const distance = editDistance(target, normalize(name), minDistance - 1);
    if (distance === undefined) continue;
    nearest = name;
    minDistance = distance;
  }
  return nearest;
}

function normalize(name: string): string {
  return name.toLowerCase().replace(/[-_]/g, '');
}

/**
 * The edit distance between two texts, or two lists of words; undefined if it exceeds `max`. An
 * insertion, a deletion, a replacement and a swap of neighbours count as one edit each.
 */
export function editDistance(
  a: ArrayLike<string>,
  b: ArrayLike<string>,
  max: number,
): number | undefined {
  // The library allocates the square of the longer length, and a user's input can be long.
  if (Math.abs(a.length - b.length) > max) return undefined;
  // It uses only `length` and indexes, which lists have too.
  const { steps } = levenshtein(a as string, b as string);
  return steps <= max ? steps : undefined;
}
