/** Parses the rules in `--limits-file`. */
import { atLine, readStrictYaml, type StrictValue } from './sources/strict-yaml.ts';

/** Bounds the memory, and the labels of the metrics. */
export const LIMIT_RULES_MAX = 1000;

/** The rates that `applies-to` concerns. */
export const REQUEST_RATES = ['requests', 'bytes', 'range-keys'] as const;
export const RATES = ['requests', 'bytes', 'range-keys', 'logins'] as const;
export const MAXIMUMS = ['bytes', 'keys', 'watchers', 'leases'] as const;
export type Rate = (typeof RATES)[number];

/**
 * A rule applies to requests that match all of its selectors. `*` matches every name, with a
 * separate limit for each.
 */
export interface LimitRule {
  readonly name: string;
  readonly user: string | undefined;
  readonly commonName: string | undefined;
  readonly prefix: string | undefined;
  readonly mode: 'enforce' | 'report';
  /** Undefined for both. */
  readonly appliesTo: 'reads' | 'writes' | undefined;
  readonly perSecond: Readonly<Partial<Record<Rate, number>>>;
  readonly max: Readonly<Partial<Record<(typeof MAXIMUMS)[number], number>>>;
}

const rateKey = (name: string): string => `${name}-per-second`;
const maximumKey = (name: string): string => `max-${name}`;
const AMOUNT_KEYS = [...RATES.map(rateKey), ...MAXIMUMS.map(maximumKey)];
const KEYS = ['name', 'user', 'common-name', 'prefix', 'mode', 'applies-to', ...AMOUNT_KEYS];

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
  const amounts = <Name extends string>(names: readonly Name[], keyOf: (name: Name) => string) => {
    const found: Partial<Record<Name, number>> = {};
    for (const name of names) {
      const value = fields.get(keyOf(name));
      if (value !== undefined) found[name] = amountOf(keyOf(name), value);
    }
    return found;
  };
  const rule = {
    perSecond: amounts(RATES, rateKey),
    max: amounts(MAXIMUMS, maximumKey),
    name: text('name') ?? label,
    user: text('user'),
    commonName: text('common-name'),
    prefix: text('prefix'),
    mode: choiceOf(fields, 'mode', ['enforce', 'report']) ?? 'enforce',
    appliesTo: choiceOf(fields, 'applies-to', ['reads', 'writes']),
  };
  const problem = problemOf(rule, (...keys) => keys.find((key) => fields.has(key)));
  if (problem !== undefined) throw atLine(given.line, `${label} ${problem}`);
  return rule;
}

/** Why a part of the rule would have no effect, or another one than it seems to have. */
function problemOf(
  rule: LimitRule,
  firstOf: (...keys: string[]) => string | undefined,
): string | undefined {
  if (firstOf(...AMOUNT_KEYS) === undefined)
    return 'has no rate or maximum, such as requests-per-second or max-bytes';
  const quota = firstOf('max-bytes', 'max-keys');
  if (quota !== undefined && rule.prefix === undefined)
    return `has ${quota}, which needs a prefix: keys have no owner`;
  if (quota !== undefined && (rule.user === '*' || rule.commonName !== undefined))
    return `has ${quota}, which counts the keys of all callers; move it to a rule without common-name or user: "*"`;
  const ofCaller = firstOf('max-watchers', 'max-leases', 'logins-per-second');
  if (ofCaller !== undefined && rule.prefix !== undefined)
    return `has ${ofCaller}, which limits callers and not keys; move it to a rule without a prefix`;
  if (rule.appliesTo !== undefined && firstOf(...REQUEST_RATES.map(rateKey)) === undefined)
    return `has applies-to, which needs one of ${REQUEST_RATES.map(rateKey).join(', ')}`;
  return undefined;
}

function choiceOf<const Choice extends string>(
  fields: ReadonlyMap<string, StrictValue>,
  key: string,
  choices: readonly Choice[],
): Choice | undefined {
  const value = fields.get(key);
  const choice = choices.find((one) => value?.kind === 'text' && value.text === one);
  if (value === undefined || choice !== undefined) return choice;
  throw atLine(value.line, `${key} must be ${choices.join(' or ')}`);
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

const AMOUNT = /^\+?(0x[\da-f]+|0o[0-7]+|(?:\d+\.?\d*|\.\d+)(?:e[-+]?\d+)?) ?(?:([kmgt])(i)?)?b?$/;

function amountOf(key: string, value: StrictValue): number {
  const text = value.kind === 'text' ? value.text.replaceAll('_', '') : '';
  const invalid = (cause: string): Error => atLine(value.line, `${key} ${cause}`);
  if (/\d ?m$/.test(text))
    throw invalid(`is ambiguous: ${text} may be milli or mega; write 0.5 or 500M`);
  if (/^[1-9]\d{0,2}\.\d{3} ?[bB]?$/.test(text)) {
    throw invalid(`is ambiguous: the point in ${text} may separate thousands; write 10000 or 10.0`);
  }
  const [, digits, unit = ' ', binary] = AMOUNT.exec(text.toLowerCase()) ?? [];
  const amount = Number(digits) * (binary === undefined ? 1000 : 1024) ** ' kmgt'.indexOf(unit);
  const isRate = key.endsWith('-per-second');
  if (amount >= (isRate ? Number.MIN_VALUE : 1) && Number.isFinite(amount))
    return isRate ? amount : Math.round(amount);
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
