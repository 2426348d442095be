/** The script of a thread of {@link PasswordThreads}, which sends it one task at a time. */

import { reportLoaded, threadPort } from '../workers/thread-port.ts';
import { type PasswordTask, runPasswordTask } from './password-tasks.ts';
import { runWithSystemBcrypt } from './system-bcrypt.ts';

const port = threadPort();

port.on('message', (task: PasswordTask) => {
  const done = Promise.resolve(runWithSystemBcrypt(task) ?? runPasswordTask(task));
  void done.then((result) => port.postMessage(result));
});
reportLoaded();
