/** Finds "did you mean" suggestions for a mistyped name. */

/**
 * The name closest to `word`; undefined if none is within an edit distance of a third of its
 * length. Ignores case, `-` and `_`.
 */
export function nearestName(word: string, names: Iterable<string>): string | undefined {
  const target = normalize(word);
  let nearest: string | undefined;
  let minDistance = Math.floor(target.length / 3) + 1;
  for (const name of names) {
    const distance = editDistance(target, normalize(name));
    if (distance >= minDistance) continue;
    nearest = name;
    minDistance = distance;
  }
  return nearest;
}

function normalize(name: string): string {
  return name.toLowerCase().replace(/[-_]/g, '');
}

/** The Levenshtein distance between `a` and `b`. */
export function editDistance(a: string, b: string): number {
  let row = Array.from({ length: b.length + 1 }, (_, column) => column);
  for (let line = 1; line <= a.length; line++) {
    const next = [line];
    for (let column = 1; column <= b.length; column++) {
      const replaced = (row[column - 1] ?? 0) + (a[line - 1] === b[column - 1] ? 0 : 1);
      next.push(Math.min(replaced, (row[column] ?? 0) + 1, (next[column - 1] ?? 0) + 1));
    }
    row = next;
  }
  return row[b.length] ?? 0;
}
