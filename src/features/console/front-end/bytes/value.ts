/** Detects a value's format, and pretty-prints it. */
import { isKubernetes } from './kubernetes-signature.ts';
import { type Bytes, hexDump, textOf } from './text.ts';

/** A larger value is pretty-printed only on request. */
export const FORMATTED_BYTES = 256 * 1024;

export type ValueKind = 'kubernetes' | 'json' | 'yaml' | 'text' | 'binary';

/** Decodes a value as text; undefined if it is not UTF-8 or contains control characters. */
export function readable(value: Bytes): string | undefined {
  const text = textOf(value);
  return text === undefined || /(?![\t\n\r])\p{Cc}/u.test(text) ? undefined : text;
}

export function isJson(text: string): boolean {
  try {
    return /^\s*[[{]/.test(text) && JSON.parse(text.trim()) !== undefined;
  } catch {
    return false;
  }
}

export function isSecret(key: Bytes, value: Bytes): boolean {
  return (
    isKubernetes(key, value) &&
    (key.includes('/secrets/') || value.slice(0, 32).includes('\x06Secret'))
  );
}

export function kindOf(key: Bytes, value: Bytes): ValueKind {
  if (isKubernetes(key, value)) return 'kubernetes';
  const text = readable(value);
  if (text === undefined) return 'binary';
  if (isJson(text)) return 'json';
  return /^(?:#.*\n|---\n)*[\w.-]+:\s/.test(text.slice(0, 1000)) && text.includes('\n')
    ? 'yaml'
    : 'text';
}

/** Indents JSON token by token: parsing it would round long numbers, and reorder or drop names. */
export function indented(json: string): string {
  let depth = 0;
  const line = (): string => `\n${'  '.repeat(Math.min(depth, 40))}`;
  return json.replace(/"[^"\\]*(?:\\.[^"\\]*)*"|\{\s*\}|\[\s*\]|[{}[\],:]|\s+/g, (token) => {
    if (token === ':') return ': ';
    if (token === '{' || token === '[') depth++;
    if (token === '}' || token === ']') {
      depth--;
      return line() + token;
    }
    return /^[{[,]$/.test(token) ? token + line() : token.trim();
  });
}

/** Whether two JSON texts are formatted differently, which a diff of their indented forms hides. */
export function isReformatted(before: string, after: string): boolean {
  const styleOf = (json: string): string =>
    [
      /\r?\n[ \t]*(?=\S)/.exec(json)?.[0],
      /": /.test(json),
      /\s*$/.exec(json.slice(-8))?.[0],
    ].join();
  return isJson(before) && isJson(after) && styleOf(before) !== styleOf(after);
}

/** Formats a non-Kubernetes value for display: as indented JSON, plain text or a hex dump. */
export function laidOut(value: Bytes): string {
  const text = readable(value);
  if (text === undefined) return hexDump(value);
  return isJson(text) ? indented(text) : text;
}
