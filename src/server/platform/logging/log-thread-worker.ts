/** The script of the `log` thread. Each message is a line. */
import { parentPort, workerData } from 'node:worker_threads';
import type { LogThreadData } from './log-thread.ts';
import { openLogOutputs } from './logger-outputs.ts';

const { outputs, rotation, backlog } = workerData as LogThreadData;
const write = openLogOutputs(outputs, rotation);
parentPort?.on('message', (line: string) => {
  write(line);
  Atomics.sub(backlog, 0, line.length);
  Atomics.notify(backlog, 0);
});
parentPort?.postMessage('opened');
