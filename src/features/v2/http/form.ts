/** Parameters from queries and forms, read as Go's `url.ParseQuery` reads them. */

const BAD_ESCAPE = /%(?![\da-f]{2})[^]{0,2}/i;

export interface Form {
  /** The first value of each parameter, as a latin1 string. */
  readonly values: ReadonlyMap<string, string>;
  /** The first error, with Go's text. Valid pairs are still in `values`. */
  readonly parseError: string | undefined;
}

export function parseForm(text: string): Form {
  const values = new Map<string, string>();
  let parseError: string | undefined;
  for (const pair of text.split('&')) {
    if (pair === '') continue;
    const separatorAt = pair.includes('=') ? pair.indexOf('=') : pair.length;
    const [name, value] = [pair.slice(0, separatorAt), pair.slice(separatorAt + 1)];
    const pairError = pair.includes(';')
      ? 'invalid semicolon separator in query'
      : (badEscape(name) ?? badEscape(value));
    parseError ??= pairError;
    if (pairError === undefined && !values.has(unescaped(name))) {
      values.set(unescaped(name), unescaped(value));
    }
  }
  return { values, parseError };
}

function badEscape(text: string): string | undefined {
  const [escape] = BAD_ESCAPE.exec(text) ?? [];
  return escape === undefined ? undefined : `invalid URL escape ${JSON.stringify(escape)}`;
}

function unescaped(text: string): string {
  return text
    .replaceAll('+', ' ')
    .replace(/%(..)/g, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)));
}
