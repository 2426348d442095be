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
  type WalBatch,
  WalError,
} from '../../../wal/index.ts';
import { WalMeters } from '../../meters/disk-meters.ts';
import { transferList } from '../transfer-list.ts';
import type { WalLock } from '../wal-lock.ts';
import { WorkerScript } from '../worker-script.ts';
import type { WalFiles, WalThreadData, WalThreadMessage } from './wal-thread-messages.ts';

const SCRIPT = new WorkerScript(new URL('./wal-thread-worker.js', import.meta.url));

export interface WalThreadOptions extends Omit<WalThreadData, 'meters' | 'sent'> {
  readonly meters?: WalMeters;
  readonly logger: Logger;
  /** Called once on a fatal WAL error, after the callbacks of all pending commands. */
  readonly onFatal: (error: WalError) => void;
}

/**
 * The production {@link LogWriter}. It uses a thread, so that fsync never blocks the event loop.
 * The thread starts loading immediately, and accepts commands after {@link open}.
 */
export class WalThread implements LogWriter {
  readonly meters: WalMeters;
  readonly #worker: Worker;
  readonly #logger: Logger;
  readonly #onFatal: (error: WalError) => void;
  /** The callbacks of commands that are not done yet, in the order of the commands. */
  readonly #pending: LogDone[] = [];
  /** Shared with the thread, which sleeps until this counter changes. */
  readonly #sent = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
  #lock: WalLock | undefined;
  #failure: WalError | undefined;
  #isOpen = false;
  #isClosing = false;
  /** The last index of the previous batch, used to estimate the next batch's entry count. */
  #lastIndex = 0;

  constructor({ logger, onFatal, meters = new WalMeters(), ...rest }: WalThreadOptions) {
    const data: WalThreadData = {
      ...rest,
      sent: this.#sent.buffer as SharedArrayBuffer,
      meters: meters.memory,
    };
    this.meters = meters;
    this.#logger = logger;
    this.#onFatal = onFatal;
    this.#worker = SCRIPT.start({
      workerData: data,
      name: 'wal',
      // Nothing in this thread outlives a batch, so a small young generation costs no time.
      resourceLimits: { maxYoungGenerationSizeMb: 3 },
    });
    this.#worker.on('message', (message: WalThreadMessage) => this.#receive(message));
    this.#worker.on('error', (cause) => {
      this.#fail(new WalError('WAL_FAILED', `wal: thread crashed: ${cause.message}`, { cause }));
    });
    this.#worker.on('exit', () => {
      if (this.#isClosing && this.#pending.length === 0) return;
      this.#fail(new WalError('WAL_FAILED', 'wal: thread ended'));
    });
  }

  /** Hands the WAL to the thread, once. `lock` follows the newest segments; the caller releases it. */
  open({ position, snapshotDirectory }: WalFiles, lock?: WalLock): void {
    this.#isOpen = true;
    this.#lock = lock;
    this.#worker.postMessage({ position, snapshotDirectory } satisfies WalFiles);
    this.#wake();
  }

  /** Terminates the thread if {@link open} was never called. Otherwise use {@link close}. */
  async stopIfUnused(): Promise<void> {
    if (this.#isOpen) return;
    this.#isClosing = true;
    await this.#worker.terminate();
  }

  get pending(): number {
    return this.#pending.length;
  }

  append(batch: WalBatch, done: LogDone): void {
    const entries = batch.lastIndex - this.#lastIndex;
    if (batch.lastIndex > 0) this.#lastIndex = batch.lastIndex;
    this.#send({ kind: 'append', batch }, done, transferList(batch.bytes, entries));
  }

  saveSnapshot(snapshot: Snapshot, done: LogDone): void {
    const { snapshotEncodeSeconds, snapshotSaveSeconds } = this.meters;
    const startMs = performance.now();
    const bytes = Snapshot.encode(snapshot);
    snapshotEncodeSeconds.observe((performance.now() - startMs) / 1000);
    const saved: LogDone = (error) => {
      if (error === undefined) snapshotSaveSeconds.observe((performance.now() - startMs) / 1000);
      done(error);
    };
    this.#send({ kind: 'snapshot', bytes }, saved);
  }

  purge(limits: LogLimits, done: LogDone): void {
    this.#send({ kind: 'purge', limits }, (error) => {
      void this.#lock?.follow();
      done(error);
    });
  }

  close(done: LogDone): void {
    this.#send({ kind: 'close' }, done);
    this.#isClosing = true;
  }

  #send(command: LogCommand, done: LogDone, transfer?: TransferListItem[]): void {
    assert(this.#isOpen && !this.#isClosing, 'commands come between open and close');
    assert(this.#pending.length < LOG_COMMANDS_MAX, 'the caller bounds its pending commands');
    if (this.#failure !== undefined) {
      const failure = this.#failure;
      queueMicrotask(() => {
        done(failure);
      });
      return;
    }
    this.#pending.push(done);
    this.#worker.postMessage(command, transfer);
    this.#wake();
  }

  #wake(): void {
    Atomics.add(this.#sent, 0, 1);
    Atomics.notify(this.#sent, 0);
  }

  #receive(message: WalThreadMessage): void {
    switch (message.kind) {
      case 'completed':
        for (const done of this.#pending.splice(0, message.count)) done();
        if (this.#isClosing && this.#pending.length === 0) this.#stop();
        return;
      case 'cut':
        void this.#lock?.follow();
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
