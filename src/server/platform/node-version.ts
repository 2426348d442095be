/**
 * Checks that Node is new enough to load this program. Like every static import of `bin`, this file
 * must parse on Node 12: no `??`, no `?.`, no top-level await.
 */

/** The oldest version of Node that `package.json` allows. */
const MAJOR_MIN = 26;
const MINOR_MIN = 14;

/** The error message if Node is too old, else undefined. */
export function tooOldText(program: string): string | undefined {
  const [major = 0, minor = 0] = process.versions.node.split('.').map(Number);
  if (major > MAJOR_MIN || (major === MAJOR_MIN && minor >= MINOR_MIN)) return undefined;
  const found = `${process.execPath} is ${process.version}`;
  return `${program} needs Node.js ${MAJOR_MIN}.${MINOR_MIN} or later, but ${found}.`;
}

/** If Node is too old, prints the required version to stderr and returns false. */
export function isNodeNewEnough(program: string): boolean {
  const text = tooOldText(program);
  if (text !== undefined) process.stderr.write(`${text}\n`);
  return text === undefined;
}
