import type { Preset } from '../sim/run/presets.ts';

export interface Edit {
  /** Path from the root of the project. */
  readonly file: string;
  /** Source text that stands in the file exactly once. */
  readonly text: string;
  /** Takes its place; need not fit in types, but has to be a program still. */
  readonly replacement: string;
}

export interface MutantTest {
  /** Below `test/`, without `.test.ts`. */
  readonly file: string;
  /** Selects tests by their names. */
  readonly pattern?: string;
}

/** An edit of the source that disables a safeguard. */
export interface Mutant extends Edit {
  /** Short, in kebab case; unique. */
  readonly name: string;
  /** For a bug that takes several edits. */
  readonly moreEdits?: readonly Edit[];
  /** What the member does wrong from then on. */
  readonly breaks: string;
  /** The kind of run in which it shows; `plain` by default. */
  readonly preset?: Preset;
  /** It shows in this test instead of a simulation. */
  readonly test?: MutantTest;
}

/** Thrown when the source has changed, so that a mutant does not fit any more. */
export class MutantError extends Error {
  override readonly name = 'MutantError';
}

/** The text of each file that `mutant` edits, by path. Throws MutantError. */
export function mutated(mutant: Mutant, read: (file: string) => string): Map<string, string> {
  const files = new Map<string, string>();
  for (const { file, text, replacement } of [mutant, ...(mutant.moreEdits ?? [])]) {
    const parts = (files.get(file) ?? read(file)).split(text);
    if (parts.length !== 2) {
      const times = parts.length - 1;
      throw new MutantError(`${mutant.name}: its text is ${times} times in ${file}, not once`);
    }
    files.set(file, parts.join(replacement));
  }
  return files;
}
