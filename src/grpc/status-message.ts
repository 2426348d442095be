/** The encoding of `grpc-message`: percent-encoded UTF-8, as the gRPC protocol specifies. */
import { fromLatin1, latin1 } from '../base/bytes.ts';
import { utf8Bytes, utf8Text } from '../base/utf8.ts';

const PLAIN = /^[ -$&-~]*$/;

/**
 * Keeps printable ASCII, and encodes `%` and all other bytes as `%XX`. A lone surrogate becomes
 * U+FFFD.
 */
export function encodeStatusMessage(message: string): string {
  if (PLAIN.test(message)) return message;
  let encoded = '';
  for (const byte of utf8Bytes(message)) {
    const isPlain = byte >= 0x20 && byte <= 0x7e && byte !== 0x25;
    encoded += isPlain ? String.fromCharCode(byte) : `%${HEX[byte >> 4]}${HEX[byte & 15]}`;
  }
  return encoded;
}

const HEX = '0123456789ABCDEF';

/** Decodes a `grpc-message` value. Invalid escapes are left unchanged. */
export function decodeStatusMessage(encoded: string): string {
  if (!encoded.includes('%')) return encoded;
  const decoded = encoded.replaceAll(/%([\dA-Fa-f]{2})/g, (_escape, digits: string) =>
    String.fromCharCode(Number.parseInt(digits, 16)),
  );
  const bytes = fromLatin1(decoded);
  return utf8Text(bytes) ?? latin1(bytes);
}
