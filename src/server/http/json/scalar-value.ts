/** Reads the values of scalar fields from JSON, and accepts the same as Go's `protojson`. */
import type { FieldDescriptor } from '../../../pb/index.ts';
import type { Scalar } from './json-cursor.ts';

/** Returned for a value that does not match the field type, such as a string for a boolean. */
export const INVALID_VALUE: unique symbol = Symbol('unfit');

/**
 * Returns the value as the codecs represent it, or {@link INVALID_VALUE}. Returns undefined for an
 * unknown enum name, which leaves the field unset.
 */
export function scalarValue(field: FieldDescriptor, scalar: Scalar): unknown {
  const { isString, text } = scalar;
  switch (field.kind) {
    case 'bool':
      return !isString && (text === 'true' || text === 'false') ? text === 'true' : INVALID_VALUE;
    case 'string':
      return isString ? text : INVALID_VALUE;
    case 'bytes':
      return isString ? base64Bytes(text) : INVALID_VALUE;
    case 'enum':
      if (isString) return enumValue(field, text);
      return smallInteger(text, -(2n ** 31n), 2n ** 31n);
    case 'uint32':
      return smallInteger(text, 0n, 2n ** 32n);
    case 'int64':
      return largeInteger(field, text, -(2n ** 63n), 2n ** 63n);
    case 'uint64':
      return largeInteger(field, text, 0n, 2n ** 64n);
    case 'message':
      return INVALID_VALUE;
  }
}

function enumValue({ values = {} }: FieldDescriptor, name: string): number | undefined {
  return Object.hasOwn(values, name) ? values[name] : undefined;
}

function smallInteger(text: string, min: bigint, end: bigint): number | typeof INVALID_VALUE {
  const value = integer(text);
  return value === undefined || value < min || value >= end ? INVALID_VALUE : Number(value);
}

const COUNTER_MAX = BigInt(Number.MAX_SAFE_INTEGER);

/**
 * Parses a 64-bit integer. Counters such as revisions are a `number`, clamped to ±(2^53 - 1) as in
 * the protobuf decoder.
 */
function largeInteger(
  { counter }: FieldDescriptor,
  text: string,
  min: bigint,
  end: bigint,
): bigint | number | typeof INVALID_VALUE {
  const value = integer(text);
  if (value === undefined || value < min || value >= end) return INVALID_VALUE;
  if (counter !== true) return value;
  if (value > COUNTER_MAX) return Number.MAX_SAFE_INTEGER;
  return value < -COUNTER_MAX ? Number.MIN_SAFE_INTEGER : Number(value);
}

const NUMBER = /^(-?)(0|[1-9]\d*)(?:\.(\d+))?(?:[eE]([+-]?\d+))?$/;
/** The digits of the largest uint64. `1e999999` must not become a string of a million zeros. */
const DIGITS_MAX = 20;

/** The number if it is an integer, however it is written: 12 for `12` and for `1.2e1`. */
function integer(text: string): bigint | undefined {
  const match = NUMBER.exec(text);
  if (match === null) return undefined;
  const [, sign, whole = '', fraction = '', exponent = '0'] = match;
  const decimals = fraction.replace(/0+$/, '');
  const digits = `${whole}${decimals}`.replace(/^0+(?=\d)/, '');
  const zeros = Number(exponent) - decimals.length;
  if (digits === '0') return 0n;
  if (digits.length + zeros > DIGITS_MAX) return undefined;
  const end = digits.length + Math.min(zeros, 0);
  if (end <= 0 || /[^0]/.test(digits.slice(end))) return undefined;
  return BigInt(`${sign}${digits.slice(0, end)}${'0'.repeat(Math.max(zeros, 0))}`);
}

/** Decodes standard or URL-safe base64, padded or not, ignoring newlines. */
function base64Bytes(text: string): Uint8Array | typeof INVALID_VALUE {
  const digits = /[\r\n]/.test(text) ? text.replace(/[\r\n]/g, '') : text;
  const isPadded = text.length % 4 === 0;
  const end = isPadded ? digits.length - padding(digits) : digits.length;
  const alphabet = /[-_]/.test(digits) ? /^[\w-]*$/ : /^[A-Za-z0-9+/]*$/;
  if (!alphabet.test(digits.slice(0, end))) return INVALID_VALUE;
  const hasValidLength = isPadded ? digits.length % 4 === 0 : digits.length % 4 !== 1;
  return hasValidLength ? Buffer.from(digits, 'base64') : INVALID_VALUE;
}

function padding(digits: string): number {
  if (digits.endsWith('==')) return 2;
  return digits.endsWith('=') ? 1 : 0;
}
