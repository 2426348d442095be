/**
 * The `etcd-ts` program around a member that does nothing, for tests of how processes end. What
 * the member does is named by STUB: `run`, `hang` (it never stops), `bug` or `crash` (of its backend).
 */
import { assert } from '../../src/base/assert.ts';
import { BackendError } from '../../src/base/ports/backend.ts';
import { exitProcess, processHost } from '../../src/cli/command-host.ts';
import { runEtcd } from '../../src/daemon/command/run-etcd.ts';
import { installSignalHandlers } from '../../src/server/platform/signals.ts';

const KEEP_ALIVE_MS = 60_000;

installSignalHandlers();
const ending = await runEtcd(processHost(), (_, logger) => {
  setTimeout(() => {}, KEEP_ALIVE_MS);
  const behaviour = process.env['STUB'];
  if (behaviour === 'bug') {
    setImmediate(() => assert(false, 'a broken invariant'));
    setImmediate(() => void Promise.reject(new TypeError('a lost rejection')));
  }
  if (behaviour === 'crash') void Promise.reject(new BackendError('BACKEND_IO', 'a bad sector'));
  // Logged once the program listens for signals, which is behind the start of its member.
  setImmediate(() => logger.info('serving'));
  const stop = (): Promise<void> =>
    behaviour === 'hang' ? new Promise(() => logger.info('stopping')) : Promise.resolve();
  return Promise.resolve({ announce: () => undefined, failed: new Promise<never>(() => {}), stop });
});
exitProcess(ending);
