/**
 * The text codecs that every JavaScript runtime has. They are pure, so the core may use them, but it is
 * compiled without the types of Node.js and of browsers.
 */

export interface Decoder {
  /** Replaces what is invalid by U+FFFD. */
  decode(input: Uint8Array): string;
}

export interface Encoder {
  /** Replaces a lone surrogate by U+FFFD. */
  encode(text: string): Uint8Array;
}

declare const TextDecoder: new (encoding: string, options: { ignoreBOM: boolean }) => Decoder;
declare const TextEncoder: new () => Encoder;

/** A leading byte order mark is data, and must not be removed. */
const KEEP_BOM = { ignoreBOM: true };

export const utf8Encoder: Encoder = new TextEncoder();
export const utf8Decoder: Decoder = new TextDecoder('utf-8', KEEP_BOM);
