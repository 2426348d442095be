import type { TransferListItem, Worker } from 'node:worker_threads';
import { assert } from '../../../base/assert.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import { Snapshot } from '../../../pb/index.ts';
import {
  LOG_COMMANDS_MAX,
  type LogCommand,
  type LogDone,
  type LogLimits,
  type LogWriter,
  TAIL_BYTES,
  type WalBatch,
  WalError,
  WalTail,
} from '../../../wal/index.ts';
import { WalMeters } from '../../meters/disk-meters.ts';
import { NodeFileSystem } from '../node-file-system.ts';
import { transferList } from '../transfer-list.ts';
import type { WalLock } from '../wal-lock.ts';
import { WorkerScript } from '../worker-script.ts';
import { DiskPace, InlineAppends } from './inline-appends.ts';
import { instrumentedFileSystem } from './instrumented-file-system.ts';
import type { WalThreadData, WalThreadMessage } from './wal-thread-messages.ts';

const SCRIPT = new WorkerScript(new URL('./wal-thread-worker.js', import.meta.url));

export interface WalThreadOptions extends Omit<WalThreadData, 'meters' | 'sent' | 'tail'> {
  readonly meters?: WalMeters;
  readonly logger: Logger;
  /** Says when the main thread appends itself; by the disk's last syncs unless given. */
  readonly pace?: DiskPace;
  /** Moved to the newest segments around each snapshot and purge. The caller releases it. */
  readonly lock?: WalLock | undefined;
  /** Called once if the log cannot go on, after the callbacks of all pending commands. */
  readonly onFatal: (error: WalError) => void;
}

/**
 * The {@link LogWriter} of a real member: a thread, so that no sync holds up a turn. Small batches that
 * come while it has nothing to do are appended by the main thread, as long as the disk is quick.
 */
export class WalThread implements LogWriter {
  readonly #meters: WalMeters;
  readonly #worker: Worker;
  readonly #logger: Logger;
  readonly #onFatal: (error: WalError) => void;
  /** The callbacks of commands that are not done yet, in the order of the commands. */
  readonly #pending: LogDone[] = [];
  /** Shared with the thread, which sleeps until this counter changes. */
  readonly #sent = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
  readonly #inline: InlineAppends;
  readonly #lock: WalLock | undefined;
  #failure: WalError | undefined;
  #isClosing = false;
  /** Of the batch before: tells roughly how many entries the next one has. */
  #lastIndex = 0;

  constructor({ lock, ...options }: WalThreadOptions) {
    this.#lock = lock;
    const { logger, onFatal, meters = new WalMeters(), pace = new DiskPace(), ...rest } = options;
    const tail = new SharedArrayBuffer(TAIL_BYTES);
    new WalTail(tail).begin(options.position);
    const data: WalThreadData = {
      ...rest,
      sent: this.#sent.buffer as SharedArrayBuffer,
      meters: meters.memory,
      tail,
    };
    this.#meters = meters;
    this.#inline = new InlineAppends({
      directory: options.position.directory,
      segmentBytes: options.segmentBytes,
      tail,
      files: instrumentedFileSystem(new NodeFileSystem(rest), options.snapshotDirectory, {
        meters,
        logger,
      }),
      meters,
      pace,
      wakeThread: () => this.#wake(),
    });
    this.#logger = logger;
    this.#onFatal = onFatal;
    this.#worker = SCRIPT.start({
      workerData: data,
      name: 'wal',
      // Nothing in this thread outlives a batch, so a small young generation costs no time.
      resourceLimits: { maxYoungGenerationSizeMb: 3 },
    });
    this.#worker.on('message', (message: WalThreadMessage) => {
      if (message.kind === 'loaded') pace.threadLoaded();
      else this.#receive(message);
    });
    this.#worker.on('error', (cause) => {
      this.#fail(new WalError('WAL_FAILED', `wal: thread crashed: ${cause.message}`, { cause }));
    });
    this.#worker.on('exit', () => {
      if (this.#isClosing && this.#pending.length === 0) return;
      this.#fail(new WalError('WAL_FAILED', 'wal: thread ended'));
    });
  }

  get pending(): number {
    return this.#pending.length;
  }

  append(batch: WalBatch, done: LogDone): void {
    const entries = batch.lastIndex - this.#lastIndex;
    if (batch.lastIndex > 0) this.#lastIndex = batch.lastIndex;
    const isIdle = this.#pending.length === 0 && this.#failure === undefined && !this.#isClosing;
    if (isIdle && this.#inline.mayTake(batch)) this.#appendInline(batch, done);
    else this.#send({ kind: 'append', batch }, done, transferList(batch.bytes, entries));
  }

  saveSnapshot(snapshot: Snapshot, done: LogDone): void {
    const { snapshotEncodeSeconds, snapshotSaveSeconds } = this.#meters;
    const startMs = performance.now();
    const bytes = Snapshot.encode(snapshot);
    snapshotEncodeSeconds.observe((performance.now() - startMs) / 1000);
    const saved: LogDone = (error) => {
      if (error === undefined) snapshotSaveSeconds.observe((performance.now() - startMs) / 1000);
      this.#lock?.follow();
      done(error);
    };
    this.#lock?.follow();
    this.#send({ kind: 'snapshot', bytes }, saved);
  }

  purge(limits: LogLimits, done: LogDone): void {
    this.#send({ kind: 'purge', limits }, (error) => {
      this.#lock?.follow();
      done(error);
    });
  }

  close(done: LogDone): void {
    this.#inline.close();
    this.#send({ kind: 'close' }, done);
    this.#isClosing = true;
  }

  /** Appends at once; `done` is called in this turn, but not before the caller has returned. */
  #appendInline(batch: WalBatch, done: LogDone): void {
    this.#pending.push(done);
    try {
      this.#inline.append(batch);
      queueMicrotask(() => this.#pending.shift()?.());
    } catch (error) {
      if (!(error instanceof WalError)) throw error;
      queueMicrotask(() => this.#fail(error));
    }
  }

  #send(command: LogCommand, done: LogDone, given?: TransferListItem[]): void {
    assert(!this.#isClosing, 'close is the last command');
    assert(this.#pending.length < LOG_COMMANDS_MAX, 'the caller bounds its pending commands');
    if (this.#failure !== undefined) {
      const failure = this.#failure;
      queueMicrotask(() => {
        done(failure);
      });
      return;
    }
    this.#pending.push(done);
    this.#worker.postMessage(command, given);
    this.#wake();
  }

  #wake(): void {
    Atomics.add(this.#sent, 0, 1);
    Atomics.notify(this.#sent, 0);
  }

  #receive(message: Exclude<WalThreadMessage, { kind: 'loaded' }>): void {
    switch (message.kind) {
      case 'completed':
        this.#inline.threadSynced();
        for (const done of this.#pending.splice(0, message.count)) done();
        if (this.#isClosing && this.#pending.length === 0) this.#stop();
        return;
      case 'failed':
        this.#fail(new WalError(message.code, message.text));
        return;
      case 'log':
        this.#logger[message.level](message.text, message.fields);
    }
  }

  #fail(error: WalError): void {
    if (this.#failure !== undefined) return;
    this.#failure = error;
    this.#stop();
    for (const done of this.#pending.splice(0)) done(error);
    this.#onFatal(error);
  }

  #stop(): void {
    void this.#worker.terminate();
  }
}
