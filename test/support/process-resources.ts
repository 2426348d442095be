/** What this process holds, for tests that look for leaks. Linux only. */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { until } from './until.ts';

export function processResources() {
  return {
    descriptors: readdirSync('/proc/self/fd').length,
    threads: readdirSync('/proc/self/task').length,
    // The test runner's own writes to its pipes come and go.
    handles: process
      .getActiveResourcesInfo()
      .filter((kind) => !/Pipe|Write/.test(kind))
      .sort(),
  };
}

/** A thread that was told to exit takes a moment, and so does the kernel to close a socket. */
export async function assertReleased(before: ReturnType<typeof processResources>): Promise<void> {
  const isReleased = (): boolean => isDeepStrictEqual(processResources(), before);
  await until('', isReleased, 20_000).catch(() => assert.deepEqual(processResources(), before));
}
