/**
 * The result of `ByteSink.write`.
 *
 * - `sent`: the bytes were written synchronously, so the caller may reuse the buffer.
 * - `kept`: the sink buffered the bytes, so the caller must not modify them.
 * - `full`: like `kept`, with backpressure. The sink calls `onSinkDrained()` later.
 */
export type Written = 'sent' | 'kept' | 'full';

/** A connection's interface to its socket. Its methods never call back synchronously. */
export interface ByteSink {
  /**
   * Always accepts all of `bytes`, even under backpressure. Unless it returns `sent`, it may call
   * `onWritten` once, later, when the caller may reuse the buffer.
   */
  write(bytes: Uint8Array, onWritten: () => void): Written;
  /** Stops calls to the connection's `receive` until `resume`. */
  pause(): void;
  resume(): void;
  /** Closes after flushing buffered writes; the connection's `onSinkClosed()` follows. */
  end(): void;
  /** Closes at once; the connection's `onSinkClosed()` may follow. */
  destroy(): void;
}
