/**
 * Tells an old Node from one that can load this program. Like all that the files of `bin` import
 * without `import()`, this must be readable for Node 12: no `??`, no `?.`, no await outside of
 * functions.
 */
import * as zlib from 'node:zlib';

/** The versions of Node that `package.json` asks for. */
const NEEDED = '20.19, or 22.12 and later';

/** Says on stderr what is needed, and returns false, when this version of Node is too old. */
export function isNodeNewEnough(program: string): boolean {
  const major = Number.parseInt(process.versions.node, 10);
  const text = tooOldText(program, { major, hasCrc32: 'crc32' in zlib });
  if (text !== undefined) process.stderr.write(text);
  return text === undefined;
}

/**
 * The sentence for a Node that is too old; undefined for one that will do. By the version alone
 * some that work would be refused: `crc32` came to 20.15 and to 22.2, and not to 21.
 */
export function tooOldText(
  program: string,
  node: { readonly major: number; readonly hasCrc32: boolean },
): string | undefined {
  if (node.major >= 20 && node.hasCrc32) return undefined;
  const found = `${process.execPath} is ${process.version}`;
  return `${program} needs Node.js ${NEEDED}, but ${found}.\n`;
}
