import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { describe, it } from 'node:test';
import { REDUCER_DEADLINE_S } from '../../../../../src/server/platform/memory/v8-flags.ts';
import { run } from '../../../../support/processes.ts';
import { moduleUrl, ROOT } from '../../../../support/project.ts';

const MODULE = moduleUrl('src/server/platform/memory/v8-flags');
const MAJOR = Number.parseInt(process.versions.node, 10);

describe('V8 flags', () => {
  it('the memory reducer is turned off only before it can have begun, and only in a checked V8', async () => {
    // The tag is a hash of V8's flags.
    const script = `
      import { cachedDataVersionTag } from 'node:v8';
      import { tryDisableMemoryReducer } from '${MODULE.href}';
      const before = cachedDataVersionTag();
      const at = (seconds) => {
        process.uptime = () => seconds;
        return [tryDisableMemoryReducer(), cachedDataVersionTag() !== before];
      };
      console.log(JSON.stringify([at(8), at(1)]));`;
    const { stdout, stderr } = await run(process.execPath, ['--input-type=module', '-e', script]);
    assert.equal(stderr, '');
    const isChecked = MAJOR <= 26;
    assert.deepEqual(JSON.parse(stdout), [
      [false, false],
      [isChecked, isChecked],
    ]);
  });

  it("this V8's memory reducer waits for longer than the deadline", async () => {
    const { stdout } = await run(process.execPath, ['--v8-options']);
    const delaysMs = [...stdout.matchAll(/default: --\S*memory-reducer\S*-delay-ms=(\d+)/g)];
    assert.notEqual(delaysMs.length, 0);
    for (const [line, ms] of delaysMs) assert.ok(Number(ms) > 1000 * REDUCER_DEADLINE_S, line);
  });

  it('no other file sets a flag', () => {
    const setters = ['src', 'bin']
      .map((directory) => join(ROOT, directory))
      .flatMap((directory) =>
        readdirSync(directory, { recursive: true, encoding: 'utf8' })
          .filter((path) => /\.m?ts$/.test(path))
          .filter((path) => readFileSync(join(directory, path)).includes('setFlagsFromString')),
      );
    assert.deepEqual(
      setters.map((path) => basename(path)),
      ['v8-flags.ts'],
    );
  });
});
