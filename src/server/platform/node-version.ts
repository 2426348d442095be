/**
 * Checks that Node is new enough to load this program. Like every static import of `bin`, this file
 * must parse on Node 12: no `??`, no `?.`, no top-level await.
 */

/** The oldest version of Node that `package.json` allows. */
const MAJOR_MIN = 26;

/** The error message if Node is too old, else undefined. */
export function tooOldText(program: string): string | undefined {
  if (Number.parseInt(process.versions.node, 10) >= MAJOR_MIN) return undefined;
  const found = `${process.execPath} is ${process.version}`;
  return `${program} needs Node.js ${MAJOR_MIN} or later, but ${found}.`;
}

/** If Node is too old, prints the required version to stderr and returns false. */
export function isNodeNewEnough(program: string): boolean {
  const text = tooOldText(program);
  if (text !== undefined) process.stderr.write(`${text}\n`);
  return text === undefined;
}
