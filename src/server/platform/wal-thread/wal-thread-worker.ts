/** The script of the WAL thread, which writes and syncs the WAL off the main thread. */

import { receiveMessageOnPort, workerData } from 'node:worker_threads';
import { defined } from '../../../base/assert.ts';
import type { LineLevel, Logger } from '../../../base/ports/logger.ts';
import { WalMeters } from '../../../member/meters/disk-meters.ts';
import { type LogCommand, LogSession, WalError } from '../../../wal/index.ts';
import { checkSpace } from '../files/disk-space.ts';
import { NodeFileSystem } from '../files/node-file-system.ts';
import { threadPort } from '../workers/thread-port.ts';
import { freeBuffer } from '../workers/transfer-list.ts';
import { CommandQueue } from './command-queue.ts';
import { instrumentedFileSystem } from './instrumented-file-system.ts';
import type { WalOpening, WalThreadMessage } from './wal-thread-messages.ts';

/** How many groups of commands run before the thread yields to its event loop. */
const GROUPS_PER_TURN = 64;
/**
 * The pause between preallocation steps; a command interrupts it. Without it, preallocation
 * occupies the disk for most of a second and delays backend commits.
 */
const IDLE_STEP_PAUSE_MS = 10;

const port = threadPort();
const queue = new CommandQueue(workerData as SharedArrayBuffer);
let hasFailed = false;
let session: LogSession | undefined;
serve();

/** Undefined if no WAL is to be opened yet. */
function openSession(): LogSession | undefined {
  if (queue.take() === undefined) return undefined;
  const opening = receivePosted() as WalOpening;
  const logger = forwardingLogger();
  const ports = { meters: new WalMeters(opening.meters), logger };
  const files = instrumentedFileSystem(
    new NodeFileSystem(opening),
    opening.snapshotDirectory,
    ports,
  );
  const onCut = (): void => post({ kind: 'cut' });
  return new LogSession({ ...opening, files, logger, checkSpace, onCut });
}

/**
 * Executes commands as they arrive, and preallocates the next segment in steps while idle.
 *
 * The idle thread blocks in `Atomics.wait` rather than in its event loop: a loop iteration per
 * batch costs both threads more and adds latency. It still yields to the loop occasionally, so that
 * V8 can run its own tasks.
 */
function serve(): void {
  for (let groups = 0; groups < GROUPS_PER_TURN && !hasFailed;) {
    session ??= guard(openSession);
    const commands = session === undefined ? [] : receiveCommands();
    if (commands.length > 0) {
      groups++;
      guard(() => session?.execute(commands, post));
      for (const command of commands)
        if (command.kind === 'append' && command.batch.bytes.buffer !== queue.memory)
          freeBuffer(command.batch.bytes);
      if (commands.at(-1)?.kind === 'close') session = undefined;
    } else {
      const pauseMs = guard(() => session?.idle()) === true ? IDLE_STEP_PAUSE_MS : Infinity;
      if (!hasFailed) queue.wait(pauseMs);
    }
  }
  if (!hasFailed) setImmediate(serve);
}

/** Takes all commands that arrived while the previous group ran (group commit). */
function receiveCommands(): LogCommand[] {
  const commands: LogCommand[] = [];
  for (let batch = queue.take(); batch !== undefined; batch = queue.take())
    commands.push(batch === 'posted' ? (receivePosted() as LogCommand) : { kind: 'append', batch });
  return commands;
}

function receivePosted(): unknown {
  return defined(receiveMessageOnPort(port), 'a message must be posted before its slot is filled')
    .message;
}

/** Runs `operation`. On a WalError, notifies the main thread and lets this thread exit. */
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

/** A logger that forwards to the main thread, which owns the server log. */
function forwardingLogger(): Logger {
  const forward =
    (level: LineLevel): Logger[LineLevel] =>
    (text, fields = {}) => {
      post({ kind: 'log', level, text, fields });
    };
  return {
    debug: forward('debug'),
    info: forward('info'),
    warn: forward('warn'),
    error: forward('error'),
    fatal: forward('fatal'),
    // No error in the WAL is contained.
    contained: (_scope, error) => {
      throw error;
    },
  };
}
