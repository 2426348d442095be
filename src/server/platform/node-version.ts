/**
 * Checks that Node is new enough to load this program. Like every static import of `bin`, this file
 * must parse on Node 12: no `??`, no `?.`, no top-level await.
 */
import * as zlib from 'node:zlib';

/** The versions of Node that `package.json` asks for. */
const NEEDED = '20.19, or 22.12 and later';

/** If Node is too old, prints the required version to stderr and returns false. */
export function isNodeNewEnough(program: string): boolean {
  const major = Number.parseInt(process.versions.node, 10);
  const text = tooOldText(program, { major, hasCrc32: 'crc32' in zlib });
  if (text !== undefined) process.stderr.write(text);
  return text === undefined;
}

/**
 * The error message if Node is too old, else undefined. Detects `zlib.crc32` (in 20.15 and 22.2,
 * but not in 21), because a strict version check would reject some versions that work.
 */
export function tooOldText(
  program: string,
  node: { readonly major: number; readonly hasCrc32: boolean },
): string | undefined {
  if (node.major >= 20 && node.hasCrc32) return undefined;
  const found = `${process.execPath} is ${process.version}`;
  return `${program} needs Node.js ${NEEDED}, but ${found}.\n`;
}
