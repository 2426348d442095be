/** The script of the WAL thread: writes and syncs the log while the main thread goes on. */

import { parentPort, receiveMessageOnPort, workerData } from 'node:worker_threads';
import { assert } from '../../../base/assert.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import { type LogCommand, LogSession, WalError } from '../../../wal/index.ts';
import { WalMeters } from '../../meters/disk-meters.ts';
import { checkSpace } from '../disk-space.ts';
import { useHardwareCrc } from '../hardware-crc.ts';
import { NodeFileSystem } from '../node-file-system.ts';
import { freeBuffer } from '../transfer-list.ts';
import { instrumentedFileSystem } from './instrumented-file-system.ts';
import type { WalFiles, WalThreadData, WalThreadMessage } from './wal-thread-messages.ts';

/** How many groups of commands are carried out between two turns of the thread's event loop. */
const GROUPS_PER_TURN = 64;
/**
 * Between two steps of preallocation, unless a command arrives. Without a pause they occupy the disk
 * for most of a second, and delay the commits of the backend.
 */
const IDLE_STEP_PAUSE_MS = 10;

assert(parentPort !== null, 'runs as a worker thread');
useHardwareCrc();
const port = parentPort;
const { meters, sent, ...data } = workerData as WalThreadData;
const sentCount = new Int32Array(sent);
let hasFailed = false;
Atomics.wait(sentCount, 0, 0);
const opened = receiveMessageOnPort(port)?.message as WalFiles;
const session = guard(() => {
  const logger = forwardingLogger();
  const ports = { meters: new WalMeters(meters), logger };
  const files = instrumentedFileSystem(new NodeFileSystem(data), opened.snapshotDirectory, ports);
  const onCut = (): void => post({ kind: 'cut' });
  return new LogSession({ ...data, ...opened, files, logger, checkSpace, onCut });
});
serve();

/**
 * Carries out commands as they come, and meanwhile prepares the next segment step by step.
 *
 * With nothing to do, the thread sleeps until the count of commands changes, not in its event loop:
 * a turn of the loop for each batch costs both threads more, and delays the batch. The loop has a
 * turn every now and then all the same, for V8's own work in this thread.
 */
function serve(): void {
  for (let groups = 0; groups < GROUPS_PER_TURN && !hasFailed; ) {
    const count = Atomics.load(sentCount, 0);
    const commands = waiting();
    if (commands.length > 0) {
      groups++;
      guard(() => {
        session?.execute(commands, (completed) => {
          post({ kind: 'completed', count: completed });
        });
      });
      for (const command of commands)
        if (command.kind === 'append') freeBuffer(command.batch.bytes);
    } else {
      const pauseMs = guard(() => session?.idle()) === true ? IDLE_STEP_PAUSE_MS : Infinity;
      // A command that came after the count was read has changed it: then this does not wait.
      if (!hasFailed) Atomics.wait(sentCount, 0, count, pauseMs);
    }
  }
  if (!hasFailed) setImmediate(serve);
}

/** The next group of commands: all that came while the group before was carried out. */
function waiting(): LogCommand[] {
  const commands: LogCommand[] = [];
  for (;;) {
    const received = receiveMessageOnPort(port) as { message: LogCommand } | undefined;
    if (received === undefined) return commands;
    commands.push(received.message);
  }
}

/** Runs an operation. If the log fails in it, the thread says so and ends. */
function guard<T>(operation: () => T): T | undefined {
  try {
    return operation();
  } catch (error) {
    if (!(error instanceof WalError)) throw error;
    post({ kind: 'failed', code: error.code, text: error.message });
    hasFailed = true;
    port.close();
    return undefined;
  }
}

function post(message: WalThreadMessage): void {
  port.postMessage(message);
}

/** A logger whose lines go to the main thread, which has the log. */
function forwardingLogger(): Logger {
  const forward =
    (level: keyof Logger): Logger[keyof Logger] =>
    (text, fields = {}) => {
      post({ kind: 'log', level, text, fields });
    };
  return {
    debug: forward('debug'),
    info: forward('info'),
    warn: forward('warn'),
    error: forward('error'),
    fatal: forward('fatal'),
  };
}
