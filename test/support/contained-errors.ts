/** Fails the running test if the code under test contains an error, which would otherwise go unnoticed. */
import { CONTAINED_MESSAGE } from '../../src/server/platform/logging/contained-errors.ts';

/** Throws in a later tick, where no catch of the code under test can take the error. */
export function failTest(error: unknown): void {
  process.nextTick(() => {
    throw error;
  });
}

/** Reads the log of a process in chunks, and fails the test at a contained error. */
export function containedErrorCheck(): (chunk: string) => void {
  let rest = '';
  return (chunk) => {
    const lines = (rest + chunk).split('\n');
    rest = lines.pop() ?? '';
    const line = lines.find((one) => one.includes(CONTAINED_MESSAGE));
    if (line !== undefined) failTest(new TypeError(line.replaceAll('\\n', '\n')));
  };
}
