/** The `grpc-timeout` header. */
import { quotedText } from './go-text.ts';

const UNIT_MS: Readonly<Record<string, number>> = {
  H: 3_600_000,
  M: 60_000,
  S: 1000,
  m: 1,
  u: 1e-3,
  n: 1e-6,
};

/** The maximum Go duration: 2^63 - 1 nanoseconds, about 292 years. */
const DURATION_MS_MAX = 9_223_372_036_854.775;

/**
 * Parses a timeout of at most eight digits and a unit into milliseconds. For an invalid value,
 * returns grpc-go's error text.
 */
export function parseTimeout(value: string): number | string {
  if (value.length < 2) return `transport: timeout string is too short: ${quotedText(value)}`;
  if (value.length > 9) return `transport: timeout string is too long: ${quotedText(value)}`;
  const unitMs = UNIT_MS[value.slice(-1)];
  if (unitMs === undefined) {
    return `transport: timeout unit is not recognized: ${quotedText(value)}`;
  }
  const digits = value.slice(0, -1);
  if (!/^\d+$/.test(digits)) {
    return `strconv.ParseUint: parsing ${quotedText(digits)}: invalid syntax`;
  }
  return Math.min(Number(digits) * unitMs, DURATION_MS_MAX);
}

const DIGITS_MAX = 99_999_999;

/** Formats a timeout, rounded up to milliseconds, or to seconds if it would exceed 8 digits. */
export function timeoutText(timeoutMs: number): string {
  const wholeMs = Math.ceil(timeoutMs);
  if (wholeMs <= DIGITS_MAX) return `${wholeMs}m`;
  return `${Math.min(Math.ceil(wholeMs / 1000), DIGITS_MAX)}S`;
}
