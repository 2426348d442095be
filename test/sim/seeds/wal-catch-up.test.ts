/** The seeds in which leaders send old entries from their WAL do reach that code. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { simulate } from '../cluster/simulation.ts';

it('simulated clusters: followers catch up from the WAL', async () => {
  let sent = 0;
  const print = (line: string): void => {
    if (/(?<!not) sending entries from the WAL$/.test(line)) sent++;
    assert.doesNotMatch(line, /failed to read entries/);
  };
  for (let seed = 1000; seed < 1030 && sent < 3; seed += 3) await simulate({ seed, print });
  assert.ok(sent >= 3, `${sent} times`);
});
