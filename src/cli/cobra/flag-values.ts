/** Reads flags from the words of a command line as Go's pflag package does. */

import { defined } from '../../base/assert.ts';
import { messageOf } from '../../base/error-text.ts';
import {
  nanosecondsToMs,
  readBoolean,
  readDuration,
  readInteger,
} from '../../member/config/go-values.ts';
import { splitList } from '../../member/config/secrets.ts';
import {
  BOOLEAN_HINT,
  durationHint,
  integerHint,
  unitHint,
} from '../../member/config/value-hints.ts';
import {
  CommandError,
  type CommandFlag,
  type CommandFlagValues,
  ExitCode,
  type FlagType,
} from './flag.ts';

const ZERO_TEXTS: Readonly<Record<FlagType, string>> = {
  string: '',
  strings: '',
  int: '0',
  uint: '0',
  uint32: '0',
  bool: 'false',
  duration: '0',
};

/** Lowest and highest value of Go's integer types, and the Go function that its errors name. */
const BOUNDS: Readonly<Record<'int' | 'uint' | 'uint32', readonly [bigint, bigint, string]>> = {
  int: [-(1n << 63n), (1n << 63n) - 1n, 'ParseInt'],
  uint: [0n, (1n << 64n) - 1n, 'ParseUint'],
  uint32: [0n, (1n << 32n) - 1n, 'ParseUint'],
};

export interface ParsedFlags {
  readonly values: CommandFlagValues;
  /** The positional arguments. */
  readonly args: readonly string[];
}

/** Throws CommandError with pflag's message for an invalid command line. */
export function parseFlags(words: readonly string[], flags: readonly CommandFlag[]): ParsedFlags {
  const given = new Map<string, string>();
  const args: string[] = [];
  for (let at = 0; at < words.length;) {
    const word = words[at] ?? '';
    at++;
    if (word === '--') {
      args.push(...words.slice(at));
      break;
    }
    if (!isFlag(word)) args.push(word);
    else if (word.startsWith('--')) at += readLong(word, words[at], { flags, given });
    else at += readShort(word, words[at], { flags, given });
  }
  return { values: valuesOf(flags, given), args };
}

/** Indexes of the words that cobra treats as command names: neither flags nor their values. */
export function plainWords(words: readonly string[], flags: readonly CommandFlag[]): number[] {
  const plain: number[] = [];
  for (let at = 0; at < words.length && words[at] !== '--'; at++) {
    const word = words[at] ?? '';
    if (word.startsWith('-')) at += takesNext(word, flags) ? 1 : 0;
    else if (word !== '') plain.push(at);
  }
  return plain;
}

/**
 * Whether cobra treats the next word as this flag's value while it looks up the command. It does
 * unless the flag is a known bool, so also for `--help`, which is registered later.
 */
function takesNext(word: string, flags: readonly CommandFlag[]): boolean {
  const isLong = word.startsWith('--');
  if (isLong ? word.includes('=') : word.length !== 2) return false;
  const flag = flags.find(({ name, shorthand }) =>
    isLong ? name === word.slice(2) : shorthand === word.slice(1),
  );
  return flag?.type !== 'bool';
}

interface ParseState {
  readonly flags: readonly CommandFlag[];
  readonly given: Map<string, string>;
}

function isFlag(word: string): boolean {
  return word.startsWith('-') && word !== '-';
}

/** Reads `--name=value` or `--name value`. Returns how many of the following words belong to it. */
function readLong(word: string, next: string | undefined, { flags, given }: ParseState): 0 | 1 {
  const body = word.slice(2);
  if (body.startsWith('-') || body.startsWith('=')) {
    throw new CommandError(`bad flag syntax: ${word}`);
  }
  const equals = body.indexOf('=');
  const name = equals < 0 ? body : body.slice(0, equals);
  const flag = flags.find((known) => known.name === name);
  if (flag === undefined) throw new CommandError(`unknown flag: --${name}`);
  if (equals >= 0) return set(flag, body.slice(equals + 1), given, 0);
  if (flag.type === 'bool') return set(flag, 'true', given, 0);
  if (next === undefined) throw new CommandError(`flag needs an argument: ${word}`);
  return set(flag, next, given, 1);
}

/**
 * Reads one-letter flags in one word, such as `-hw json`. The first that takes a value gets the
 * rest of the word or, if nothing is left, the next word. Returns how many of the following words
 * belong to it.
 */
function readShort(word: string, next: string | undefined, { flags, given }: ParseState): 0 | 1 {
  for (let at = 1; at < word.length; at++) {
    const letter = word[at];
    const flag = flags.find(({ shorthand }) => shorthand === letter);
    if (flag === undefined) {
      throw new CommandError(`unknown shorthand flag: '${letter}' in -${word.slice(at)}`);
    }
    const rest = word.slice(at + 1);
    if (rest.startsWith('=') && rest.length > 1) return set(flag, rest.slice(1), given, 0);
    if (flag.type === 'bool') {
      set(flag, 'true', given, 0);
      continue;
    }
    if (rest !== '') return set(flag, rest, given, 0);
    if (next === undefined) {
      throw new CommandError(`flag needs an argument: '${letter}' in -${word.slice(at)}`);
    }
    return set(flag, next, given, 1);
  }
  return 0;
}

function set<T>(flag: CommandFlag, text: string, given: Map<string, string>, words: T): T {
  const reason = parseError(flag.type, text);
  if (reason !== undefined) {
    const { name, shorthand } = flag;
    const shown = shorthand === undefined ? `--${name}` : `-${shorthand}, --${name}`;
    throw new CommandError(
      `invalid argument ${JSON.stringify(text)} for "${shown}" flag: ${reason}`,
      ExitCode.error,
      hintFor(flag, text),
    );
  }
  // A flag of type strings may be repeated, and its values accumulate.
  const previous = flag.type === 'strings' ? given.get(flag.name) : undefined;
  given.set(flag.name, previous === undefined ? text : `${previous},${text}`);
  return words;
}

/** Go's error message if `text` is not a valid value of `type`; otherwise undefined. */
function parseError(type: FlagType, text: string): string | undefined {
  switch (type) {
    case 'string':
    case 'strings':
      return undefined;
    case 'duration':
      return durationParseError(text);
    case 'bool':
      return readBoolean(text) === undefined
        ? `strconv.ParseBool: parsing ${JSON.stringify(text)}: invalid syntax`
        : undefined;
    case 'int':
    case 'uint':
    case 'uint32': {
      const [least, greatest, parser] = BOUNDS[type];
      const value = readInteger(text, type === 'int');
      if (value !== undefined && value >= least && value <= greatest) return undefined;
      const reason = value === undefined ? 'invalid syntax' : 'value out of range';
      return `strconv.${parser}: parsing ${JSON.stringify(text)}: ${reason}`;
    }
  }
}

/** The hint for a value that {@link parseError} has rejected. */
function hintFor({ name, type }: CommandFlag, text: string): string {
  if (type === 'bool') return BOOLEAN_HINT;
  if (type === 'duration') return durationHint(text);
  if (/-(bytes|size)$/.test(name)) return unitHint('bytes', text);
  return name.endsWith('-ttl') ? unitHint('seconds', text) : integerHint(type === 'int');
}

function durationParseError(text: string): string | undefined {
  try {
    readDuration(text);
    return undefined;
  } catch (error) {
    return messageOf(error);
  }
}

function valuesOf(
  flags: readonly CommandFlag[],
  given: ReadonlyMap<string, string>,
): CommandFlagValues {
  const textOf = (name: string): string => {
    const flag = defined(
      flags.find((known) => known.name === name),
      'the command must declare this flag',
    );
    return given.get(name) ?? flag.defaultText ?? ZERO_TEXTS[flag.type];
  };
  return {
    text: textOf,
    texts: (name) => splitList(textOf(name)).filter((text) => text !== ''),
    ms: (name) => nanosecondsToMs(readDuration(textOf(name))),
    isSet: (name) => readBoolean(textOf(name)) === true,
    isGiven: (name) => given.has(name),
    number: (name) => {
      const value = defined(
        readInteger(textOf(name), true),
        'the flag must have been validated as an integer',
      );
      return Math.max(-Number.MAX_SAFE_INTEGER, Math.min(Number.MAX_SAFE_INTEGER, Number(value)));
    },
  };
}
