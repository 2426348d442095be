/** Polls a lock that is about to be released. */
import type { Request, Result } from '../check/history.ts';
import { oneKey } from '../check/span.ts';
import type { Lock, Observer } from './lock.ts';
import { TimedClient } from './timed-client.ts';

export class LockWaiter extends TimedClient {
  /** Calls `onFree` when a response shows the lock as free. Stops early if `isOver` holds. */
  wait(lock: Lock, isOver: () => boolean, onFree: (observer: Observer) => void): void {
    // A serializable read is drawn more often, since it is seldom the first to see a revocation.
    const observer = this.ports.random.pick([
      'txn',
      'read',
      'serializable read',
      'serializable read',
    ] as const);
    const poll = (delayMs: number): void => {
      if (isOver()) return;
      this.send(requestOf(lock, observer), ({ revision, result }) => {
        // A serializable read may precede the holder's put.
        if (revision > lock.revision && showsFree(result)) onFree(observer);
        else this.host.time.after(delayMs, () => poll(2 * delayMs));
      });
    };
    poll(1);
  }

  /** It sends nothing on a schedule. */
  protected act(): void {}
}

function requestOf({ key }: Lock, observer: Observer): Request {
  if (observer !== 'txn')
    return { kind: 'range', span: oneKey(key), revision: 0, isSerializable: observer !== 'read' };
  return {
    kind: 'txn',
    compares: [{ key, target: 'createRevision', relation: '=', operand: 0 }],
    success: [{ kind: 'put', key, value: `waiter of ${key}`, lease: 0n }],
    failure: [],
  };
}

function showsFree(result: Result): boolean {
  return result.kind === 'range'
    ? result.rows.length === 0
    : result.kind === 'txn' && result.isSuccess;
}
