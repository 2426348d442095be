/**
 * Kinds of flag values. A kind reads the same value from text (argument or environment) and from
 * YAML, where numbers are numbers and a duration without a unit is nanoseconds.
 */
import { shortDurationText } from '../../base/go-duration.ts';
import { readByteSize } from './byte-size.ts';
import { ConfigError } from './errors.ts';
import { FEATURE_GATES, type GateSettings, parseFeatureGates } from './feature-gates.ts';
import { nanosecondsToMs, quoted, readBoolean, readDuration, readInteger } from './go-values.ts';
import { type MemberUrl, parseUrlList, urlTexts } from './member-url.ts';
import { splitList } from './secrets.ts';
import {
  BOOLEAN_HINT,
  choiceHint,
  durationHint,
  integerHint,
  type Unit,
  unitHint,
  urlsHint,
} from './value-hints.ts';

/**
 * A type of flag value. `parse` and `fromYaml` throw {@link ConfigError} CONFIG_VALUE, whose
 * message gives only the reason; the caller adds the flag's name.
 */
export interface Kind<T> {
  /** The type that `--help` shows. */
  readonly label: 'boolean' | 'number' | 'string';
  /** The TypeScript type of the option in the library API, if `label` is not precise enough. */
  readonly optionType?: string;
  /** Whether the flag may stand alone on the command line and then means true. */
  readonly standsAlone: boolean;
  parse(text: string): T;
  /** `value` as the YAML reader gives it: integers are bigint, floats number. */
  fromYaml(value: unknown): T;
  /** The text that `parse` reads back as `value`. */
  format(value: T): string;
  /** Describes the expected format for a rejected value. Omitted if the error already does. */
  readonly hint?: (given: string) => string;
}

/** Any string, unchanged. */
export const text: Kind<string> = {
  label: 'string',
  standsAlone: false,
  parse: (given) => given,
  fromYaml: yamlString,
  format: (value) => value,
};

export const bool: Kind<boolean> = {
  label: 'boolean',
  standsAlone: true,
  parse: (given) => readBoolean(given) ?? fail('parse error'),
  fromYaml: (value) => (typeof value === 'boolean' ? value : mismatch('a boolean', value)),
  format: String,
  hint: () => BOOLEAN_HINT,
};

/** Milliseconds, as `5s` or `1h30m`; in YAML also as integer nanoseconds. */
export const duration: Kind<number> = {
  label: 'string',
  standsAlone: false,
  parse: (given) => {
    try {
      return nanosecondsToMs(readDuration(given));
    } catch {
      // Go's flag package hides the reason, and so does etcd.
      return fail('parse error');
    }
  },
  fromYaml: (value) => {
    if (typeof value === 'string' && /^[-+]?[\d.]+[a-zµμ]/.test(value)) {
      try {
        return duration.parse(value);
      } catch {
        return mismatch('a duration with the units h, m, s, ms, us or ns', value);
      }
    }
    const nanoseconds =
      yamlInteger(value) ?? mismatch('a duration such as 5s, or a number of nanoseconds', value);
    return nanosecondsToMs(withinRange(nanoseconds, INT64, 'value out of range'));
  },
  format: shortDurationText,
  hint: durationHint,
};

/**
 * A duration of a flag that etcd does not have. In YAML a plain number is nanoseconds; one that gives
 * less than `plainMsMin` was meant in another unit, and is rejected.
 */
export function durationWithUnit(plainMsMin = 1): Kind<number> {
  return {
    ...duration,
    fromYaml: (value) => {
      const ms = duration.fromYaml(value);
      const plain = typeof value === 'string' ? 0 : Number(value);
      if (plain <= 0 || plain >= plainMsMin * 1e6) return ms;
      return fail(
        `${plain} without a unit means nanoseconds; write the unit, as in ${plain}s or ${plain}h`,
      );
    },
  };
}

interface IntegerRange {
  readonly min: bigint;
  readonly max: bigint;
}

const INT64: IntegerRange = { min: -(2n ** 63n), max: 2n ** 63n - 1n };
const UINT64: IntegerRange = { min: 0n, max: 2n ** 64n - 1n };
const UINT32: IntegerRange = { min: 0n, max: 2n ** 32n - 1n };

export const int: Kind<number> = integerKind(INT64);
export const uint: Kind<number> = integerKind(UINT64);
/** etcd parses its 32-bit flags with a custom type, whose errors include `strconv`'s message. */
export const uint32: Kind<number> = {
  ...integerKind(
    UINT32,
    (given, reason) => `strconv.ParseUint: parsing ${quoted(given)}: ${reason}`,
  ),
  hint: () => `expected a whole number from 0 to ${UINT32.max}`,
};

/** An integer that counts `unit`. As in etcd, the unit itself must not be written. */
export function inUnit(unit: Unit, kind: Kind<number> = uint): Kind<number> {
  return { ...kind, hint: (given) => unitHint(unit, given) };
}

function integerKind(
  range: IntegerRange,
  explain: (given: string, reason: 'invalid syntax' | 'value out of range') => string = (_, why) =>
    why === 'invalid syntax' ? 'parse error' : why,
): Kind<number> {
  return {
    label: 'number',
    standsAlone: false,
    parse: (given) => {
      const value = readInteger(given, range.min < 0n);
      if (value === undefined) return fail(explain(given, 'invalid syntax'));
      return clampToSafeInteger(withinRange(value, range, explain(given, 'value out of range')));
    },
    fromYaml: (value) => {
      const integer = yamlInteger(value) ?? mismatch('an integer', value);
      return clampToSafeInteger(withinRange(integer, range, 'value out of range'));
    },
    format: String,
    hint: () => integerHint(range.min < 0n),
  };
}

/** `auto`, or a number from 0 to `max`. */
export function autoOrCount(max: number): Kind<number | 'auto'> {
  const parse = (given: string): number | 'auto' => {
    if (given === 'auto') return given;
    const isCount = /^\d+$/.test(given) && Number(given) <= max;
    return isCount ? Number(given) : fail(`must be auto, or a number from 0 to ${max}`);
  };
  const fromYaml = (value: unknown) => parse(String(yamlInteger(value) ?? yamlString(value)));
  const optionType = "number | 'auto'";
  return { label: 'string', optionType, standsAlone: false, parse, fromYaml, format: String };
}

/** A size in bytes, such as `512MiB`: 0, or at least `minBytes`. */
export function byteSize(minBytes: number): Kind<number> {
  const parse = (given: string): number => {
    const bytes = readByteSize(given) ?? fail('must be a size such as 512MiB or 2Gi');
    if (bytes === 0 || bytes >= minBytes) return bytes;
    return fail(`must be at least ${minBytes / 2 ** 20}MiB; a number without a unit means bytes`);
  };
  const fromYaml = (value: unknown) => parse(String(yamlInteger(value) ?? yamlString(value)));
  const optionType = 'number | string';
  return { label: 'string', optionType, standsAlone: false, parse, fromYaml, format: String };
}

/** A text that must be one of `valid`. */
export function choice<const Value extends string>(valid: readonly Value[]): Kind<Value> {
  const parse = (given: string): Value =>
    valid.find((value) => value === given) ?? fail('invalid value');
  return {
    label: 'string',
    optionType: valid.map((value) => `'${value}'`).join(' | '),
    standsAlone: false,
    parse,
    fromYaml: (value) => parse(yamlString(value)),
    format: (value) => value,
    hint: (given) => choiceHint(valid, given),
  };
}

/** One of the minor versions `valid`, or empty. `v3.5.30` means `3.5`; YAML reads that as a number. */
export function minorVersion(valid: readonly string[]): Kind<string> {
  const kind = choice(valid);
  const parse = (given: string): string =>
    given === '' ? '' : kind.parse(given.trim().replace(/^v?(\d+\.\d+)(?:\.\d+)?$/, '$1'));
  const fromYaml = (value: unknown): string =>
    parse(typeof value === 'number' ? String(value) : yamlString(value));
  return { ...kind, parse, fromYaml };
}

/** Comma-separated URLs. As in etcd, an empty string means the default, `fallback`. The word `none`, if given, means no URL. */
export function urls(fallback: string, none = ''): Kind<readonly MemberUrl[]> {
  const parse = (given: string): readonly MemberUrl[] => {
    const list = given === '' ? fallback : given;
    return list === none ? [] : parseUrlList(list);
  };
  return {
    label: 'string',
    standsAlone: false,
    parse,
    fromYaml: (value) => parse(yamlString(value)),
    format: (value) => urlTexts(value).join(',') || none,
    hint: urlsHint,
  };
}

/** Browser origins: URLs, or `*` for every origin. */
export const origins: Kind<string> = {
  ...text,
  parse: (given) => {
    if (given !== '' && given !== '*') parseUrlList(given);
    return given;
  },
  fromYaml: (value) => origins.parse(yamlString(value)),
  hint: () => 'expected *, or comma-separated origins with a port, such as https://example.com:443',
};

const commaList = {
  label: 'string',
  standsAlone: false,
  parse: (given: string): readonly string[] => [...new Set(splitList(given))].sort(),
  format: (value: readonly string[]): string => value.join(','),
} as const;

/** Sorted, deduplicated strings; comma-separated both on the command line and in YAML. */
export const commaStrings: Kind<readonly string[]> = {
  ...commaList,
  fromYaml: (value) => commaList.parse(yamlString(value)),
};

/** Sorted, deduplicated strings; comma-separated on the command line, a sequence in YAML. */
export const strings: Kind<readonly string[]> = {
  ...commaList,
  fromYaml: (value) =>
    Array.isArray(value)
      ? [...new Set(value.map(yamlString))].sort()
      : mismatch('a list of strings', value),
};

export const gates: Kind<GateSettings> = {
  label: 'string',
  standsAlone: false,
  parse: parseFeatureGates,
  fromYaml: (value) => parseFeatureGates(yamlString(value)),
  format: (value) =>
    Object.entries(value)
      .map(([gate, enabled]) => `${gate}=${enabled}`)
      .join(','),
  hint: () =>
    `expected comma-separated Gate=true or Gate=false; the gates are ${FEATURE_GATES.join(', ')}`,
};

/** For flags that no longer have an effect: any value is accepted, or none. */
export const anything: Kind<string> = { ...text, label: 'boolean', standsAlone: true };

function yamlString(value: unknown): string {
  return typeof value === 'string' ? value : mismatch('a string', value);
}

function yamlInteger(value: unknown): bigint | undefined {
  if (typeof value === 'bigint') return value;
  return typeof value === 'number' && Number.isInteger(value) ? BigInt(value) : undefined;
}

function withinRange(value: bigint, range: IntegerRange, message: string): bigint {
  return value >= range.min && value <= range.max ? value : fail(message);
}

/**
 * Clamps to the safe integer range. 64-bit settings are counts, so more means "no limit" anyway.
 */
function clampToSafeInteger(value: bigint): number {
  if (value > BigInt(Number.MAX_SAFE_INTEGER)) return Number.MAX_SAFE_INTEGER;
  if (value < BigInt(Number.MIN_SAFE_INTEGER)) return Number.MIN_SAFE_INTEGER;
  return Number(value);
}

function mismatch(expected: string, value: unknown): never {
  return fail(`must be ${expected}, not ${yamlTypeName(value)}`);
}

function yamlTypeName(value: unknown): string {
  if (Array.isArray(value)) return 'a list';
  switch (typeof value) {
    case 'bigint':
      return `the number ${value}`;
    case 'number':
      return `the number ${value}`;
    case 'boolean':
      return `the boolean ${value}`;
    case 'string':
      return `the string ${quoted(value)}`;
    default:
      return 'a mapping';
  }
}

export function fail(message: string): never {
  throw new ConfigError('CONFIG_VALUE', message);
}
