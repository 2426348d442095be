import { KeyValue } from '../../pb/index.ts';

/** Tag of KeyValue.key, with which every canonical row with a key begins. */
const KEY_TAG = 0x0a;
const ONE_BYTE_LENGTH_MAX = 0x7f;

/**
 * A view of the key in an encoded KeyValue. A short key is extracted without decoding the other
 * fields, which scans over many rows do not need. Throws WireError.
 */
export function storedKey(kv: Uint8Array): Uint8Array {
  const tag = kv[0];
  const length = kv[1] ?? 0;
  if (tag === KEY_TAG && length <= ONE_BYTE_LENGTH_MAX && 2 + length <= kv.length) {
    return kv.subarray(2, 2 + length);
  }
  return KeyValue.decode(kv).key;
}
