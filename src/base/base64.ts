/** Base64 decoding that accepts and rejects the same input as Go's decoder. */

const DIGITS_RUN = /^[A-Za-z0-9+/]*/;

/**
 * Decodes padded base64, or returns undefined if it is invalid. Ignores line breaks and unused
 * trailing bits.
 */
export function fromBase64(text: string): Uint8Array | undefined {
  const digits = text.replace(/[\r\n]/g, '');
  const isValid = digits.length % 4 === 0 && badBase64At(digits) < 0;
  return isValid ? Uint8Array.fromBase64(digits) : undefined;
}

/**
 * Validates padded or unpadded base64. Returns the error offset that Go's decoder would report, or
 * -1 if the input is valid.
 */
export function badBase64At(value: string): number {
  const { length } = (DIGITS_RUN.exec(value) as RegExpExecArray)[0];
  // A length that is a multiple of four selects padded decoding; any other, unpadded decoding.
  if (value.length % 4 === 0) return length === value.length ? -1 : badPaddingAt(value, length);
  if (length < value.length) return length;
  return length % 4 === 1 ? length - 1 : -1;
}

function badPaddingAt(value: string, at: number): number {
  const indexInGroup = at % 4;
  if (value[at] !== '=' || indexInGroup < 2) return at;
  const end = indexInGroup === 2 ? at + 2 : at + 1;
  // If the second of two `=` is missing, Go reports the offset of the first.
  if (value[end - 1] !== '=') return at;
  return end < value.length ? end : -1;
}
