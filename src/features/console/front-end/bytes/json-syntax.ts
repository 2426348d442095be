/** Locates a syntax error in JSON. Browsers report a position for only some errors, each in its own way. */
import { visit } from 'jsonc-parser';

export interface TextPosition {
  readonly line: number;
  readonly column: number;
}

/** The position of the first token that is not valid JSON; the end of `text` if it is cut short. */
export function syntaxErrorIn(text: string): TextPosition {
  let position = { line: 1, column: 1 };
  const note = (_at: number, _length: number, line: number, column: number): void => {
    position = { line: line + 1, column: column + 1 };
  };
  const onError = (_code: unknown, ...where: Parameters<typeof note>): never => {
    note(...where);
    throw new SyntaxError();
  };
  try {
    visit(text, { onError, onArrayBegin: note, onObjectBegin: note }, { disallowComments: true });
  } catch {
    // The first error, or a stack overflow: then the position is that of the deepest bracket read.
  }
  return position;
}
