/**
 * Three-way merges. A text merge can move an edit to another item that has similar lines, so its
 * result must also equal the merge of the parsed values. Only JSON and YAML can be verified that way.
 */
import { diff3Merge, diffComm } from 'node-diff3';
import { isScalar, parseAllDocuments, visit } from 'yaml';
import { isJson } from './value.ts';

type Three<T> = readonly [base: T, mine: T, theirs: T];
type Fields = Readonly<Record<string, unknown>>;

const isFields = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/** Undefined unless `text` is a valid map or list, in JSON or YAML, that repeats no name. */
function parsed(text: string): unknown {
  // The library's own check of the names takes quadratic time.
  const documents = parseAllDocuments(text, { uniqueKeys: false, logLevel: 'silent' });
  let isValid = documents.every(({ errors }) => errors.length === 0);
  for (const document of documents)
    visit(document, {
      Map(_, { items }) {
        const names = new Set(items.map(({ key }) => (isScalar(key) ? key.value : key)));
        isValid &&= names.size === items.length;
      },
    });
  try {
    const values = documents.map((document): unknown => document.toJS());
    // This throws for circular aliases, and `toJS` for missing ones.
    JSON.stringify(values);
    if (!isValid || !values.some((value) => typeof value === 'object' && value !== null))
      return undefined;
    return values.length === 1 ? values[0] : values;
  } catch {
    return undefined;
  }
}

function isSame(a: unknown, b: unknown): boolean {
  if (Array.isArray(a) && Array.isArray(b))
    return a.length === b.length && a.every((item, at) => isSame(item, b[at]));
  if (!isFields(a) || !isFields(b)) return Object.is(a, b);
  return Object.keys({ ...a, ...b }).every((name) => isSame(a[name], b[name]));
}

/** In a conflict, `mine` wins. */
function changedSide([base, mine, theirs]: Three<unknown>): unknown {
  return isSame(base, mine) ? theirs : mine;
}

/** The items of a list have no names, so only edits of different items in place are merged. */
function mergedValue(values: Three<unknown>): unknown {
  const [base, mine, theirs] = values;
  if (isFields(base) && isFields(mine) && isFields(theirs))
    return Object.fromEntries(
      Object.keys({ ...mine, ...theirs }).map((name) => [
        name,
        mergedValue([base[name], mine[name], theirs[name]]),
      ]),
    );
  const isInPlace = (list: unknown): list is unknown[] =>
    Array.isArray(list) && Array.isArray(base) && list.length === base.length;
  if (isInPlace(base) && isInPlace(mine) && isInPlace(theirs))
    return base.map((item, at) => changedSide([item, mine[at], theirs[at]]));
  return changedSide(values);
}

/** Whether `result`, in which `mine` has won every conflict, means what the edits meant. */
function keepsMeaning(result: string, texts: Three<string>): boolean {
  if (texts.every(isJson) && !isJson(result)) return false;
  const values = texts.map(parsed);
  const [base, mine, theirs] = values;
  return !values.includes(undefined) && isSame(parsed(result), mergedValue([base, mine, theirs]));
}

/** The merge in which `mine` wins every conflict. */
function resolved([base, mine, theirs]: Three<string[]>): string[] {
  return diff3Merge(mine, base, theirs).flatMap(({ ok, conflict }) => ok ?? conflict.a);
}

/** Splits JSON around its brackets and commas, keeping all whitespace. */
function fieldsOf(json: string): string[] {
  return json.match(/(?:"[^"\\]*(?:\\.[^"\\]*)*"|[^"{}[\],]+)+|[{}[\],]/g) ?? [];
}

/**
 * Applies both edits to `base`, by line, or by field for JSON on one line. Formatting is preserved.
 * Where the edits touch, both versions appear between conflict markers, `mine` first. If the result
 * cannot be verified, is invalid or has another meaning, every difference between the edits is marked instead.
 */
export function merged(base: string, mine: string, theirs: string): string {
  if (mine === base) return theirs;
  if (theirs === base) return mine;
  const texts = [base, mine, theirs] as const;
  const isByField = texts.every((text) => isJson(text) && !text.trim().includes('\n'));
  const split = (text: string): string[] => (isByField ? fieldsOf(text) : text.split('\n'));
  const join = (parts: string[]): string => parts.join(isByField ? '' : '\n');
  const marker = (sign: string): string => (isByField ? `\n${sign.repeat(7)}\n` : sign.repeat(7));
  const marked = (a: string[], b: string[]): string[] =>
    [marker('<'), a, marker('='), b, marker('>')].flat();
  const isSafe = (a: string, b: string): boolean =>
    keepsMeaning(join(resolved([split(base), split(a), split(b)])), [base, a, b]);
  return join(
    isSafe(mine, theirs) && isSafe(theirs, mine)
      ? diff3Merge(split(mine), split(base), split(theirs)).flatMap(
          ({ ok, conflict }) => ok ?? marked(conflict.a, conflict.b),
        )
      : diffComm(split(mine), split(theirs)).flatMap(
          ({ common, buffer1, buffer2 }) => common ?? marked(buffer1, buffer2),
        ),
  );
}
