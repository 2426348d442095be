/** Splits JSON and YAML into tokens for syntax colours, without loading the editor. */
import type { ValueKind } from './value.ts';

export interface Token {
  readonly text: string;
  readonly type?: string | undefined;
}

/** A longer text stays plain: its elements would take too long to lay out. */
const HIGHLIGHTED_CHARACTERS = 64 * 1024;

const GRAMMARS: Partial<Record<ValueKind, RegExp>> = {
  json: /(?<name>"(?:[^"\\\n]|\\.)*"(?=\s*:))|(?<string>"(?:[^"\\\n]|\\.)*")|(?<literal>-?\d[\d.e+-]*|true|false|null)/gi,
  yaml: /(?<comment>#(?<=(?:^|\s)#).*)|(?<name>[\w"](?<=^[ -]{0,200}.)[^\s:]*(?=:(?:\s|$)))|(?<literal>(?<=[:-] )(?:-?\d[\d.]*|true|false|null)$)|(?<string>(?<=[:-] )[^\s#|>](?:(?! #).)*)/gm,
};

/** Concatenating the tokens gives `text` again. */
export function highlighted(text: string, kind: ValueKind): Token[] {
  const grammar = GRAMMARS[kind];
  if (grammar === undefined || text.length > HIGHLIGHTED_CHARACTERS) return [{ text }];
  const tokens: Token[] = [];
  let end = 0;
  for (const { 0: match, index, groups = {} } of text.matchAll(grammar)) {
    const type = Object.keys(groups).find((name) => groups[name] !== undefined);
    tokens.push({ text: text.slice(end, index) }, { text: match, type });
    end = index + match.length;
  }
  return [...tokens, { text: text.slice(end) }];
}
