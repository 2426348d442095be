/** Plain values as JSON in UTF-8, for messages that the server writes and reads itself. */
import { defined } from './assert.ts';
import { utf8Bytes, utf8Text } from './utf8.ts';

export function jsonBytes(value: unknown): Uint8Array {
  return utf8Bytes(JSON.stringify(value));
}

export function fromJsonBytes(bytes: Uint8Array): unknown {
  return JSON.parse(defined(utf8Text(bytes), 'generated JSON must be valid UTF-8'));
}
