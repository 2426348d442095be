/** Reads the file of `--limits-file`. */
import { ConfigError } from './errors.ts';
import { readYaml } from './yaml-document.ts';

/** Each call is held against all rules. */
export const LIMIT_RULES_MAX = 1000;

export const MEASURES = ['requests', 'bytes', 'range-keys'] as const;
export type Measure = (typeof MEASURES)[number];

/** A rule holds for calls that match all that it names. `*` matches every name, and counts each apart. */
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

/** Rejects with CONFIG_FILE. An empty file is refused: it may be one that is being written. */
export async function readLimits(file: Uint8Array): Promise<LimitRule[]> {
  const { limits } = fieldsOf(await readYaml(file), ['limits'], 'the file');
  const listed = limits === null ? [] : limits;
  if (!Array.isArray(listed)) throw unusable('limits must be a list; write "limits: []" for none');
  if (listed.length > LIMIT_RULES_MAX)
    throw unusable(`there are more than ${LIMIT_RULES_MAX} limits`);
  const rules = listed.map((given, at) => ruleOf(given, `limit ${at + 1}`));
  const twice = rules.find(({ name }, at) => rules.findIndex((rule) => rule.name === name) < at);
  if (twice !== undefined) throw unusable(`two limits are named ${twice.name}`);
  return rules;
}

function ruleOf(given: unknown, place: string): LimitRule {
  const fields = fieldsOf(given, KEYS, place);
  const text = (key: string): string | undefined => {
    const value = fields[key];
    if (value === undefined || typeof value === 'string') return value;
    throw unusable(`${place}: ${key} must be a text; put it in quotes`);
  };
  const rates = MEASURES.flatMap((measure) => {
    const key = `${measure}-per-second`;
    return key in fields ? { measure, perSecond: amountOf(fields[key], `${place}: ${key}`) } : [];
  });
  if (rates.length === 0) throw unusable(`${place} has no rate, such as requests-per-second`);
  const name = text('name') ?? place;
  return {
    name,
    user: text('user'),
    commonName: text('common-name'),
    prefix: text('prefix'),
    rates,
  };
}

function amountOf(given: unknown, place: string): number {
  const [, digits, unit = ' ', binary] =
    /^([\d.]+) ?(?:([kmg])(i)?)?b?$/.exec(String(given).toLowerCase()) ?? [];
  const amount = Number(digits) * (binary === undefined ? 1000 : 1024) ** ' kmg'.indexOf(unit);
  if (amount > 0 && Number.isFinite(amount)) return amount;
  throw unusable(`${place} must be a number above 0, such as 500, 20k or 1MiB`);
}

function fieldsOf(given: unknown, keys: readonly string[], place: string): Record<string, unknown> {
  const known = keys.join(', ');
  if (typeof given !== 'object' || given === null || Array.isArray(given)) {
    throw unusable(`${place} must be a mapping with ${known}`);
  }
  const unknown = Object.keys(given).find((key) => !keys.includes(key));
  if (unknown === undefined) return { ...given };
  throw unusable(`${place}: ${unknown} is none of ${known}`);
}

function unusable(message: string): ConfigError {
  return new ConfigError('CONFIG_FILE', message);
}
