/**
 * The values of mistakes and extremes. Every text here is a byte string, with one character for each
 * byte, so that it can hold invalid UTF-8. None of them is a URL: `odd-urls.ts` makes those.
 */
import type { SeededRandom } from '../../sim/seeded-random.ts';

export function utf8(text: string): string {
  return Buffer.from(text).toString('latin1');
}

export function bytesOf(text: string): Buffer {
  return Buffer.from(text, 'latin1');
}

const INTEGERS: readonly (readonly bigint[])[] = [
  [-2n, -1000n],
  [-1n, 0n, 1n],
  [2n ** 31n - 1n, 2n ** 31n, 2n ** 32n - 1n, 2n ** 32n, 9_000_000_000n, 9_000_000_001n],
  [-(2n ** 31n), -(2n ** 53n), -(2n ** 63n), -(2n ** 63n) + 1n],
  [2n ** 53n - 2n, 2n ** 53n - 1n, 2n ** 53n, 2n ** 63n - 1n, 2n ** 63n, 2n ** 64n - 1n],
];

/** Successive values of `turn` go through all kinds of integers. */
export function oddInteger(random: SeededRandom, turn = random.below(INTEGERS.length)): bigint {
  return random.pick(INTEGERS[turn % INTEGERS.length] ?? []);
}

export const NOT_LATIN_1: readonly string[] = [
  '配置.json',
  'attachment; filename="配置.json"',
  'ключ',
  '🔑',
  '“quoted”',
  'zero\u200bwidth',
  '\ufeffmark',
  '\u202eback',
  'line\u2028separator',
  '\u0130\u017f',
].map(utf8);

const TEXTS: readonly (readonly string[])[] = [
  ['', ' ', '\0', '/', '.', '..', '*', ','],
  NOT_LATIN_1,
  // Not UTF-8: Latin-1, a cut character, a surrogate, an overlong form and UTF-16.
  ['caf\xe9', '\xff', '\xff\xff', '\xe9\x85', '\xed\xa0\x80', '\xc0\x80', '\xff\xfea\0'],
  // Pasted.
  [' a', 'a ', 'a\n', 'a\r\n', 'a\tb', 'a\0b', '"a"', "'a", '\x1b[0m', '\x7f', utf8('a\u00a0')],
  // Special to some parser or formatter.
  [
    '%',
    '%zz',
    '%00',
    '%ff',
    '%s%d',
    '\\',
    '$&',
    '$HOME',
    '{{a}}',
    '(',
    '[a-',
    '<a>',
    'a=b;c',
    '?#',
  ],
  ['__proto__', 'constructor', 'toString', 'undefined', 'null', 'NaN', 'true', '{}', '[]'],
  ['1.5', '1e400', '0x10', '+1', '-0', '007', '1,000', '1h', 'Infinity', '9'.repeat(400)],
];

/** Around the limits of a header, of an HTTP/2 frame and window, and of a request. */
const LENGTHS = { long: [73, 256, 4097, 16_385, 65_537], huge: [1_500_000, 1_600_000] };

/** Successive values of `turn` go through all kinds of text. */
export function oddText(random: SeededRandom, turn?: number): string {
  const kind = (turn ?? random.below(TEXTS.length + 2)) % (TEXTS.length + 2);
  const texts = TEXTS[kind];
  if (texts !== undefined) return random.pick(texts);
  if (kind === TEXTS.length) return String(oddInteger(random));
  const unit = random.pick(['a', 'a', '/a', '\xff', '\0', utf8('配')]);
  const length = random.pick(random.chance(80) ? LENGTHS.huge : LENGTHS.long);
  return unit.repeat(Math.ceil(length / unit.length));
}

const VERSIONS = [
  ['3.7', '3.7.0', '3.6', '3.6.0', '3.5.0', '3.4.0', '3.8.0', '4.0.0', '2.0.0', '0.0.0'],
  ['v3.7.0', '3', '3.', '3.7.0.1', '3.7.0-rc.1', '3.7.0+git', '3.-1.0', '03.07.00', 'not_decided'],
  [`3.${'9'.repeat(30)}.0`],
].flat();

export function oddVersion(random: SeededRandom): string {
  return random.chance(800) ? random.pick(VERSIONS) : oddText(random);
}

/** Escapes every byte that is not safe in a path segment or a query. */
export function percentEncoded(text: string): string {
  return text.replace(
    /[^\w.~-]/g,
    (byte) => `%${byte.charCodeAt(0).toString(16).padStart(2, '0')}`,
  );
}
