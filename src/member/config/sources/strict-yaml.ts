/**
 * Strict parser for the YAML files that only etcd-ts has. Unlike etcd's parser, it rejects
 * duplicate keys and extra documents, and returns scalars as text instead of guessing their type.
 */
import type * as YamlPackage from 'yaml';
import type { ParsedNode, Scalar, YAMLMap } from 'yaml';
import { ConfigError } from '../errors.ts';
import { yamlText } from './yaml-document.ts';

export type StrictValue = { readonly line: number } & (
  | { readonly kind: 'null' }
  /** `source` is the scalar as it is in the file, with its quotes and escapes. */
  | { readonly kind: 'text'; readonly text: string; readonly source: string }
  | { readonly kind: 'list'; readonly items: readonly StrictValue[] }
  | { readonly kind: 'mapping'; readonly fields: ReadonlyMap<string, StrictValue> }
);

type Yaml = typeof YamlPackage;

/** Throws CONFIG_FILE, with the line and the cause. */
export async function readStrictYaml(file: Uint8Array): Promise<StrictValue> {
  const text = yamlText(file);
  checkCharacters(text);
  const yaml = await import('yaml');
  const lineCounter = new yaml.LineCounter();
  const lineAt = (offset: number): number => lineCounter.linePos(offset).line;
  const options = { schema: 'failsafe', uniqueKeys: false, prettyErrors: false, lineCounter };
  const documents = yaml.parseAllDocuments(text, { ...options, logLevel: 'error' });
  const values = documents.map((document) => {
    const [error] = document.errors;
    if (error !== undefined) throw atLine(lineAt(error.pos[0]), error.message);
    return new Converter(yaml, { text, lineAt }).value(document.contents, 1);
  });
  const [first, second] = values.filter(({ kind }) => kind !== 'null');
  if (second === undefined) return first ?? { kind: 'null', line: 1 };
  throw atLine(second.line, 'a second document begins; put everything into the first one');
}

export function atLine(line: number, cause: string): ConfigError {
  return new ConfigError('CONFIG_FILE', `line ${line}: ${cause}`);
}

const QUOTED_OR_COMMENT = /(?<=^|[ \t[{,:])(?:"(?:[^"\\]|\\.)*"|'[^']*')|(?<=^|[ \t])#.*/g;

/** Common mistakes: characters substituted by word processors or web pages, and an unquoted `*`. */
const MISTAKES: readonly (readonly [RegExp, string])[] = [
  [/[\u00a0\u2000-\u200d\u202f\u2060\u3000]/, 'no-break or invisible space; type a plain space'],
  [/(?:^\s*(?:-\s+)?|[[{,:]\s*)[‘’‚“”„«]/, 'curly quotes; type straight ones (")'],
  [/^\s*[–—•]/, 'a list item must begin with a plain dash (-)'],
  [/:\s+\*(?![\w-])/, 'YAML reads a leading * as an alias; put the value in quotes, as in "*"'],
];

function checkCharacters(text: string): void {
  for (const [at, line] of text.split('\n').entries()) {
    const syntax = line.replace(QUOTED_OR_COMMENT, (found) => (found.startsWith('#') ? '' : '""'));
    const mistake = MISTAKES.find(([pattern]) => pattern.test(syntax));
    if (mistake !== undefined) throw atLine(at + 1, mistake[1]);
  }
}

interface Source {
  readonly text: string;
  readonly lineAt: (offset: number) => number;
}

class Converter {
  readonly #yaml: Yaml;
  readonly #source: Source;
  /** An anchor is set after its value is converted, so an alias is never expanded and never cyclic. */
  readonly #anchors = new Map<string, StrictValue>();

  constructor(yaml: Yaml, source: Source) {
    this.#yaml = yaml;
    this.#source = source;
  }

  /** `parentLine` is the line number to report if `node` is null. */
  value(node: ParsedNode | null, parentLine: number): StrictValue {
    if (node === null) return { kind: 'null', line: parentLine };
    const line = this.#source.lineAt(node.range[0]);
    if (this.#yaml.isAlias(node)) {
      const value = this.#anchors.get(node.source);
      if (value !== undefined) return { ...value, line };
      throw atLine(line, `*${node.source} is an alias without an anchor; put text in quotes`);
    }
    if (node.tag !== undefined && !node.tag.startsWith('tag:yaml.org,2002:')) {
      throw atLine(line, `YAML reads ${node.tag} as a tag; put text in quotes`);
    }
    const value = this.#yaml.isScalar(node)
      ? this.#scalar(node, line)
      : this.#yaml.isMap(node)
        ? this.#mapping(node, line)
        : { kind: 'list' as const, line, items: node.items.map((item) => this.value(item, line)) };
    if (node.anchor !== undefined) this.#anchors.set(node.anchor, value);
    return value;
  }

  #scalar(node: Scalar.Parsed, line: number): StrictValue {
    const source = this.#source.text.slice(node.range[0], node.range[1]);
    if (/^(?:|~|null|Null|NULL)$/.test(source)) return { kind: 'null', line };
    const text = String(node.value);
    const isFolded = node.type === 'PLAIN' && source.includes('\n');
    if (isFolded || (node.type !== 'QUOTE_DOUBLE' && text.includes('\n'))) {
      throw atLine(
        line,
        'the value continues on the next line; check the indentation and the colons',
      );
    }
    return { kind: 'text', line, text, source };
  }

  #mapping(node: YAMLMap.Parsed, line: number): StrictValue {
    const fields = new Map<string, StrictValue>();
    for (const pair of node.items) {
      const key = this.value(pair.key, line);
      if (key.kind !== 'text') throw atLine(key.line, 'a key must be a string');
      const first = fields.get(key.text);
      if (first !== undefined) {
        const hint = 'each item of a list begins with a dash, and a key may be given once';
        throw atLine(key.line, `${key.text} is already set in line ${first.line}; ${hint}`);
      }
      fields.set(key.text, { ...this.value(pair.value, key.line), line: key.line });
    }
    return { kind: 'mapping', line, fields: withMerged(fields) };
  }
}

/** Resolves the merge key `<<`: own keys take precedence, then those of the earlier mapping. */
function withMerged(fields: Map<string, StrictValue>): Map<string, StrictValue> {
  const merged = fields.get('<<');
  if (merged === undefined) return fields;
  fields.delete('<<');
  for (const other of merged.kind === 'list' ? merged.items : [merged]) {
    if (other.kind !== 'mapping') throw atLine(merged.line, '<< must name a mapping');
    for (const [key, value] of other.fields) if (!fields.has(key)) fields.set(key, value);
  }
  return fields;
}
