import { HeaderBlockWriter } from './header-block-writer.ts';
import { staticIndexOf, staticIndexOfName } from './static-table.ts';

const WRITER = new HeaderBlockWriter();

/**
 * Encodes Latin-1 name-value pairs; names must be lower case. The block does not use the dynamic
 * table, so it can be sent repeatedly on any connection, whatever its settings.
 */
export function encodeHeaderBlock(fields: readonly (readonly [string, string])[]): Uint8Array {
  // An earlier call may have thrown on an invalid string and left partial output.
  WRITER.clear();
  for (const [name, value] of fields) {
    const index = staticIndexOf(name, value);
    if (index > 0) {
      WRITER.integer(0x80, 7, index);
      continue;
    }
    const nameIndex = staticIndexOfName(name);
    WRITER.integer(0x00, 4, nameIndex);
    if (nameIndex === 0) WRITER.string(name);
    WRITER.string(value);
  }
  return WRITER.take();
}
