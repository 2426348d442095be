/** Decodes Snappy's raw format, in which LevelDB compresses the blocks of its tables. */

/** Does not validate `input`, so verify its checksum first. Reuses `target` if large enough. */
export function uncompress(input: Uint8Array, target: Uint8Array): Uint8Array {
  let [size, at] = varintAt(input, 0);
  const output = size <= target.length ? target.subarray(0, size) : new Uint8Array(size);
  for (size = 0; at < input.length; ) {
    const tag = input[at++] as number;
    const kind = tag & 3;
    const high = tag >> 2;
    if (kind === 0) {
      const lengthBytes = high < 60 ? 0 : high - 59;
      const end = size + 1 + (high < 60 ? high : numberAt(input, at, lengthBytes));
      at += lengthBytes;
      while (size < end) output[size++] = input[at++] as number;
    } else {
      const end = size + (kind === 1 ? (high & 7) + 4 : high + 1);
      const distanceBytes = 1 << (kind - 1);
      const distance = numberAt(input, at, distanceBytes) + (kind === 1 ? (high >> 3) << 8 : 0);
      at += distanceBytes;
      for (; size < end; size++) output[size] = output[size - distance] as number;
    }
  }
  return output;
}

/** Reads a little-endian integer of `length` bytes. */
function numberAt(bytes: Uint8Array, at: number, length: number): number {
  let number = 0;
  for (let byte = 0; byte < length; byte++) number |= (bytes[at + byte] as number) << (8 * byte);
  return number;
}

/** The varint at offset `start`, and the offset after it. */
function varintAt(bytes: Uint8Array, start: number): [value: number, next: number] {
  let value = 0;
  for (let at = start, shift = 0; ; shift += 7) {
    const byte = bytes[at++] ?? 0;
    value |= (byte & 127) << shift;
    if (byte < 128) return [value, at];
  }
}
