/** Parses the rate limit rules in `--limits-file`. */
import { atLine, readStrictYaml, type StrictValue } from './sources/strict-yaml.ts';

/** Bounded because every request is checked against every rule. */
export const LIMIT_RULES_MAX = 1000;

export const MEASURES = ['requests', 'bytes', 'range-keys'] as const;
export type Measure = (typeof MEASURES)[number];

/**
 * A rule applies to requests that match all of its selectors. `*` matches every name, with a
 * separate limit for each.
 */
export interface LimitRule {
  readonly name: string;
  readonly user: string | undefined;
  readonly commonName: string | undefined;
  readonly prefix: string | undefined;
  readonly rates: readonly { readonly measure: Measure; readonly perSecond: number }[];
}

const KEYS = [
  'name',
  'user',
  'common-name',
  'prefix',
  ...MEASURES.map((one) => `${one}-per-second`),
];

/**
 * Rejects with CONFIG_FILE, which names the line, for anything that could be read in two ways. An empty
 * file is rejected too: it may be one that is being written.
 */
export async function readLimits(file: Uint8Array): Promise<LimitRule[]> {
  const document = await readStrictYaml(file);
  const limits = fieldsOf(document, ['limits'], 'the file').get('limits');
  if (limits?.kind === 'null') return [];
  const { line } = limits ?? document;
  if (limits?.kind !== 'list') {
    throw atLine(line, 'limits must be a list with a dash before each rule, or [] for none');
  }
  if (limits.items.length > LIMIT_RULES_MAX) {
    throw atLine(line, `there are more than ${LIMIT_RULES_MAX} limits`);
  }
  const names = new Set<string>();
  return limits.items.map((given, at) => {
    const rule = ruleOf(given, `limit ${at + 1}`);
    if (names.has(rule.name)) throw atLine(given.line, `two limits are named ${rule.name}`);
    names.add(rule.name);
    return rule;
  });
}

function ruleOf(given: StrictValue, label: string): LimitRule {
  const fields = fieldsOf(given, KEYS, label);
  const text = (key: string): string | undefined => {
    const value = fields.get(key);
    return value === undefined ? undefined : selectorOf(key, value);
  };
  const rates = MEASURES.flatMap((measure) => {
    const key = `${measure}-per-second`;
    const value = fields.get(key);
    return value === undefined ? [] : { measure, perSecond: amountOf(key, value) };
  });
  if (rates.length === 0) {
    throw atLine(given.line, `${label} has no rate, such as requests-per-second`);
  }
  return {
    name: text('name') ?? label,
    user: text('user'),
    commonName: text('common-name'),
    prefix: text('prefix'),
    rates,
  };
}

/** Values in which `*` is allowed, by key. A wildcard certificate's name begins with `*.`. */
const ALLOWED_ASTERISKS: Readonly<Record<string, RegExp>> = {
  name: /^/,
  user: /^\*$/,
  'common-name': /^\*(?:\.[^*]+)?$/,
};

function selectorOf(key: string, value: StrictValue): string {
  if (value.kind !== 'text') throw atLine(value.line, `${key} must be a single string`);
  const { text, source, line } = value;
  if (!source.includes('*') || ALLOWED_ASTERISKS[key]?.test(text) === true) return text;
  const instead =
    key === 'prefix'
      ? 'a prefix already matches every key that begins with it'
      : 'give one name per rule, or "*" for all';
  const literal = String.raw`write a literal * as \x2a in double quotes`;
  throw atLine(line, `${key}: ${text} is not matched as a pattern; ${instead} (${literal})`);
}

const AMOUNT = /^\+?(0x[\da-f]+|0o[0-7]+|(?:\d+\.?\d*|\.\d+)(?:e[-+]?\d+)?) ?(?:([kmg])(i)?)?b?$/;

function amountOf(key: string, value: StrictValue): number {
  const text = value.kind === 'text' ? value.text.replaceAll('_', '') : '';
  const invalid = (cause: string): Error => atLine(value.line, `${key} ${cause}`);
  if (/\d ?m$/.test(text))
    throw invalid(`is ambiguous: ${text} may be milli or mega; write 0.5 or 500M`);
  if (/^[1-9]\d{0,2}\.\d{3} ?[bB]?$/.test(text)) {
    throw invalid(`is ambiguous: the point in ${text} may separate thousands; write 10000 or 10.0`);
  }
  const [, digits, unit = ' ', binary] = AMOUNT.exec(text.toLowerCase()) ?? [];
  const amount = Number(digits) * (binary === undefined ? 1000 : 1024) ** ' kmg'.indexOf(unit);
  if (amount > 0 && Number.isFinite(amount)) return amount;
  throw invalid('must be a number above 0, such as 500, 20k or 1MiB');
}

function fieldsOf(
  given: StrictValue,
  keys: readonly string[],
  label: string,
): ReadonlyMap<string, StrictValue> {
  const known = keys.join(', ');
  if (given.kind !== 'mapping')
    throw atLine(given.line, `${label} must be a mapping with ${known}`);
  for (const [key, { line }] of given.fields) {
    if (!keys.includes(key))
      throw atLine(line, `${label}: unknown key ${key}; expected one of ${known}`);
  }
  return given.fields;
}
