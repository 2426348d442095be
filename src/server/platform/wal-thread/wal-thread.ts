import type { Transferable } from 'node:worker_threads';
import { assert } from '../../../base/assert.ts';
import { messageOf } from '../../../base/error-text.ts';
import { guarded } from '../../../base/guarded.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import { WalMeters } from '../../../member/meters/disk-meters.ts';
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
import type { WalLock } from '../files/wal-lock.ts';
import { stopThread } from '../native-calls.ts';
import { transferList } from '../workers/transfer-list.ts';
import { RING_BATCH_BYTES_MAX } from './command-queue.ts';
import type { WalFiles, WalOpening, WalSettings, WalThreadMessage } from './wal-thread-messages.ts';
import { releaseWalWorker, takeWalWorker, type WalWorker } from './wal-workers.ts';

export interface WalThreadOptions extends WalSettings {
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
  readonly #worker: WalWorker;
  readonly #settings: WalSettings;
  readonly #logger: Logger;
  readonly #onFatal: (error: WalError) => void;
  /** The callbacks of commands that are not done yet, in the order of the commands. */
  readonly #pending: LogDone[] = [];
  #lock: WalLock | undefined;
  #failure: WalError | undefined;
  #isOpen = false;
  #isClosing = false;
  /** The last index of the previous batch, used to estimate the next batch's entry count. */
  #lastIndex = 0;

  constructor({ logger, onFatal, meters = new WalMeters(), ...rest }: WalThreadOptions) {
    this.meters = meters;
    this.#settings = rest;
    this.#logger = logger;
    this.#onFatal = onFatal;
    this.#worker = takeWalWorker();
    this.#worker.thread
      .on('message', this.#receive)
      .on('error', this.#crashed)
      .on('exit', this.#exited);
  }

  /** Hands the WAL to the thread, once. `lock` follows the newest segments; the caller releases it. */
  open({ position, snapshotDirectory }: WalFiles, lock?: WalLock): void {
    this.#isOpen = true;
    this.#lock = lock;
    const opening = { ...this.#settings, position, snapshotDirectory, meters: this.meters.memory };
    this.#post(opening);
  }

  /** Releases the thread if {@link open} was never called. Otherwise use {@link close}. */
  async stopIfUnused(): Promise<void> {
    if (this.#isOpen || this.#isClosing || this.#failure !== undefined) return;
    this.#isClosing = true;
    await this.#release();
  }

  get pending(): number {
    return this.#pending.length;
  }

  append(batch: WalBatch, done: LogDone): void {
    this.#send({ kind: 'append', batch }, done);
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

  #send(command: LogCommand, done: LogDone): void {
    assert(this.#isOpen && !this.#isClosing, 'a command must be sent between open and close');
    assert(
      this.#pending.length < LOG_COMMANDS_MAX,
      'pending commands must not exceed LOG_COMMANDS_MAX',
    );
    if (this.#failure !== undefined) {
      const failure = this.#failure;
      queueMicrotask(() => {
        done(failure);
      });
      return;
    }
    if (command.kind === 'append') this.#sendBatch(command.batch);
    else this.#post(command);
    this.#pending.push(done);
  }

  #sendBatch(batch: WalBatch): void {
    const entries = batch.lastIndex - this.#lastIndex;
    if (batch.lastIndex > 0) this.#lastIndex = batch.lastIndex;
    if (this.#worker.queue.pushBatch(batch, this.#pending.length)) return;
    // A short batch shares its buffer with other data.
    const bytes = batch.bytes.length > RING_BATCH_BYTES_MAX ? batch.bytes : batch.bytes.slice();
    this.#post({ kind: 'append', batch: { ...batch, bytes } }, transferList(bytes, entries));
  }

  #post(message: WalOpening | LogCommand, transfer?: Transferable[]): void {
    this.#worker.thread.postMessage(message, transfer);
    this.#worker.queue.pushPosted();
  }

  #complete(count: number): void {
    if (this.#failure !== undefined) return;
    for (const done of this.#pending.splice(0, count)) done();
    if (this.#isClosing && this.#pending.length === 0) void this.#release();
  }

  readonly #receive = (message: WalThreadMessage): void =>
    guarded(() => this.#handle(message), this.#crashed);

  #handle(message: WalThreadMessage): void {
    if (typeof message === 'number') return this.#complete(message);
    switch (message.kind) {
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

  readonly #crashed = (cause: unknown): void => {
    this.#fail(new WalError('WAL_FAILED', `wal: thread crashed: ${messageOf(cause)}`, { cause }));
  };

  readonly #exited = (): void => this.#fail(new WalError('WAL_FAILED', 'wal: thread ended'));

  #fail(error: WalError): void {
    if (this.#failure !== undefined) return;
    this.#failure = error;
    void stopThread(this.#worker.thread);
    for (const done of this.#pending.splice(0)) done(error);
    this.#onFatal(error);
  }

  #release(): Promise<void> {
    const { thread } = this.#worker;
    thread.off('message', this.#receive).off('error', this.#crashed).off('exit', this.#exited);
    return releaseWalWorker(this.#worker);
  }
}
