/** `npm run test:unit`: the quick unit tests, in one process for each CPU. */

import { spawn } from 'node:child_process';
import { availableParallelism } from 'node:os';
import { fileURLToPath } from 'node:url';
import { moduleUrl } from './support/project.ts';

/** Each process loads the whole server, so further ones gain little. */
const PROCESSES_MAX = 4;

const script = fileURLToPath(moduleUrl('test/all-unit'));
const shards = Math.min(availableParallelism(), PROCESSES_MAX);
for (let shard = 0; shard < shards; shard++) {
  const options = ['--test-reporter=dot'];
  const args = [...options, script, '--quick', `--shard=${shard}/${shards}`];
  spawn(process.execPath, args, { stdio: 'inherit' }).once('exit', (code) => {
    if (code !== 0) process.exitCode = 1;
  });
}
