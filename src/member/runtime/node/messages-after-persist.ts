/**
 * Holds a Ready's `messagesAfterPersist`, such as MsgVoteResp and MsgAppResp, until the WAL writes
 * that they vouch for are durable (NODE-I12). If they were sent earlier, a crash could make this
 * member vote twice in a term, or lose an entry that the leader has counted towards a quorum.
 */

import { assert } from '../../../base/assert.ts';
import type { PeerTransport } from '../../../base/ports/peer-transport.ts';
import type { Message } from '../../../pb/index.ts';
import { newestMessages, type Ready } from '../../../raft/index.ts';

interface HeldMessages {
  /** The number of the Ready that must be durable first. */
  readonly write: number;
  messages: readonly Message[];
}

export class MessagesAfterPersist {
  readonly #transport: Pick<PeerTransport<Message>, 'send'>;
  /** In write order. Drained as the WAL writer completes its commands. */
  readonly #held: HeldMessages[] = [];
  /** The number of the last Ready that had something to write. */
  #lastWrite = 0;
  /** The number of the last Ready that is durable. */
  #persisted = 0;

  constructor(transport: Pick<PeerTransport<Message>, 'send'>) {
    this.#transport = transport;
  }

  /** Whether the write of a Ready is in flight. */
  get isWriting(): boolean {
    return this.#lastWrite > this.#persisted;
  }

  /**
   * Sends the Ready's `messagesAfterPersist` once it and all earlier Readys are durable, which may
   * be now. `isWritten` says whether this Ready has a write of its own. Even without one its
   * messages may have to wait: a repeated MsgAppResp can acknowledge entries that are still being
   * synced.
   */
  add(ready: Pick<Ready, 'number' | 'messagesAfterPersist'>, isWritten: boolean): void {
    if (isWritten) this.#lastWrite = ready.number;
    const messages = ready.messagesAfterPersist;
    if (messages.length === 0) return;
    const last = this.#held.at(-1);
    if (this.#lastWrite <= this.#persisted) this.#transport.send(messages);
    else if (last?.write === this.#lastWrite)
      last.messages = newestMessages([...last.messages, ...messages]);
    else this.#held.push({ write: this.#lastWrite, messages });
  }

  checkInvariants(): void {
    for (const { write } of this.#held)
      assert(
        this.#persisted < write && write <= this.#lastWrite,
        'NODE-I12: a held message must wait for a write in flight',
      );
  }

  /** To be called when all Readys up to `number` are durable. Sends the messages held for them. */
  persisted(number: number): void {
    assert(number >= this.#persisted, 'NODE-I12: writes must complete in order');
    this.#persisted = number;
    const due: Message[] = [];
    while (this.#held[0] !== undefined && this.#held[0].write <= number) {
      for (const message of this.#held[0].messages) due.push(message);
      this.#held.shift();
    }
    if (due.length > 0) this.#transport.send(due);
  }
}
