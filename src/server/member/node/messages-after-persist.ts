/**
 * Messages that promise something the disk must hold first, such as a vote or "I have entry 7":
 * they wait until the write that makes it true has ended.
 */
import type { PeerTransport } from '../../../base/ports/peer-transport.ts';
import type { Message } from '../../../pb/index.ts';
import type { Ready } from '../../../raft/index.ts';

interface Waiting {
  /** Number of the Ready whose write has to end first. */
  readonly write: number;
  readonly messages: readonly Message[];
}

export class MessagesAfterPersist {
  readonly #transport: Pick<PeerTransport<Message>, 'send'>;
  /** In the order of the writes; no more than the log's writer has commands to carry out. */
  readonly #waiting: Waiting[] = [];
  /** Number of the last Ready that had something to write. */
  #lastWrite = 0;
  /** Number of the last Ready that is on disk. */
  #persisted = 0;

  constructor(transport: Pick<PeerTransport<Message>, 'send'>) {
    this.#transport = transport;
  }

  /**
   * Sends the late messages of a Ready as soon as it and all Readys before it are on disk: at
   * once, if they are. `isWritten`: this Ready has something to write itself.
   */
  add(ready: Pick<Ready, 'number' | 'messagesAfterPersist'>, isWritten: boolean): void {
    if (isWritten) this.#lastWrite = ready.number;
    const messages = ready.messagesAfterPersist;
    if (messages.length === 0) return;
    if (this.#lastWrite <= this.#persisted) this.#transport.send(messages);
    else this.#waiting.push({ write: this.#lastWrite, messages });
  }

  /** To be called when all Readys up to `number` are on disk. */
  persisted(number: number): void {
    this.#persisted = number;
    const due: Message[] = [];
    while (this.#waiting[0] !== undefined && this.#waiting[0].write <= number) {
      for (const message of this.#waiting[0].messages) due.push(message);
      this.#waiting.shift();
    }
    if (due.length > 0) this.#transport.send(due);
  }
}
