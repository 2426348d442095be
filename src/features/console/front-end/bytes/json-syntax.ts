/** Locates a syntax error in JSON. Browsers report a position for only some errors, each in its own way. */

export interface TextPosition {
  readonly line: number;
  readonly column: number;
}

const TOKEN =
  /[{}[\],:]|"[^"\\\n\t]*(?:\\(?:["\\/bfnrt]|u[\da-fA-F]{4})[^"\\\n\t]*)*"|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?|true|false|null/y;
const SPACE = /[ \t\r\n]*/y;

/** The token types that may follow a value. `v` is any value, and `"` a string. */
function afterValue(open: readonly string[]): string {
  return open.length === 0 ? '' : `,${open.at(-1) === '{' ? '}' : ']'}`;
}

/** The token types that may follow `type`, given the `expected` ones. Updates the `open` brackets. */
function nextExpected(type: string, expected: string, open: string[]): string {
  const value = '{["v';
  if (type === '{' || type === '[') {
    open.push(type);
    return type === '{' ? '"}' : `${value}]`;
  }
  if (type === ',') return open.at(-1) === '{' ? '"' : value;
  if (type === ':') return value;
  if (type === '"' && !expected.includes('v')) return ':';
  if (type === '}' || type === ']') open.pop();
  return afterValue(open);
}

/** The position of the first token that is not valid JSON; the end of `text` if it is cut short. */
export function syntaxErrorIn(text: string): TextPosition {
  const open: string[] = [];
  let at = 0;
  for (let expected = '{["v'; ; ) {
    SPACE.lastIndex = at;
    at += SPACE.exec(text)?.[0].length ?? 0;
    TOKEN.lastIndex = at;
    const token = TOKEN.exec(text)?.[0];
    const type = /^[{}[\],:"]/.exec(token ?? '')?.[0] ?? 'v';
    if (token === undefined || !expected.includes(type)) break;
    expected = nextExpected(type, expected, open);
    at += token.length;
  }
  const lines = text.slice(0, at).split('\n');
  return { line: lines.length, column: (lines.at(-1)?.length ?? 0) + 1 };
}
