/** The script of a thread of {@link PasswordThreads}, which sends it one task at a time. */
import { parentPort } from 'node:worker_threads';
import { defined } from '../../base/assert.ts';
import { type PasswordTask, runPasswordTask } from './password-tasks.ts';

const port = defined(parentPort ?? undefined, 'this file must run in a worker thread');

port.on('message', (task: PasswordTask) => {
  void runPasswordTask(task).then((result) => port.postMessage(result));
});
