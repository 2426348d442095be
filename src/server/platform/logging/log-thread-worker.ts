/** The script of the `log` thread. Each message is a line. */
import { workerData } from 'node:worker_threads';
import { reportLoaded, threadPort } from '../workers/thread-port.ts';
import type { LogThreadData } from './log-thread.ts';
import { openLogOutputs } from './logger-outputs.ts';

const { outputs, rotation, backlog } = workerData as LogThreadData;
const write = openLogOutputs(outputs, rotation);
threadPort().on('message', (line: string) => {
  write(line);
  Atomics.sub(backlog, 0, line.length);
  Atomics.notify(backlog, 0);
});
reportLoaded();
