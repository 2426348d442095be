/**
 * The text codecs that every JavaScript runtime has. They are pure, so the core may use them, but it is
 * compiled without the types of Node.js and of browsers.
 */

export interface Decoder {
  /** Replaces what is invalid by U+FFFD. */
  decode(input: Uint8Array | Uint16Array): string;
}

export interface Encoder {
  /** Replaces a lone surrogate by U+FFFD. */
  encode(text: string): Uint8Array;
}

declare const TextDecoder: new (encoding: string, options: { ignoreBOM: boolean }) => Decoder;
declare const TextEncoder: new () => Encoder;
declare const atob: (base64: string) => string;

/** A leading byte order mark is data, and must not be removed. */
const KEEP_BOM = { ignoreBOM: true };
const IS_LITTLE_ENDIAN = new Uint8Array(Uint16Array.of(1).buffer)[0] === 1;

export const utf8Encoder: Encoder = new TextEncoder();
export const utf8Decoder: Decoder = new TextDecoder('utf-8', KEEP_BOM);
/** Decodes the elements of a `Uint16Array`. */
export const utf16Decoder: Decoder = new TextDecoder(
  IS_LITTLE_ENDIAN ? 'utf-16le' : 'utf-16be',
  KEEP_BOM,
);

/** One character for each byte. Throws for invalid base64, but accepts spaces and missing padding. */
export function decodeBase64(text: string): string {
  return atob(text);
}
