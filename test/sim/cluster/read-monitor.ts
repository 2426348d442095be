/**
 * Checks ReadIndex by its rule (Raft thesis §6.4): a leader responds to a forwarded read only after
 * a quorum has acknowledged a heartbeat since the read was sent. A stale read as the consequence
 * needs a deposed leader and a partition at the right moment, which few seeds have.
 */
import { latin1 } from '../../../src/base/bytes.ts';
import type { MemberId } from '../../../src/base/ids.ts';
import { type Message, MessageType } from '../../../src/pb/index.ts';

export class ReadMonitor {
  /** Numbers the messages in the order in which they are sent. */
  #sequence = 0;
  /** When each read was first sent, by its context. */
  readonly #reads = new Map<string, number>();
  /** When each member last acknowledged a heartbeat. */
  readonly #acknowledged = new Map<MemberId, number>();

  sent(message: Message): void {
    this.#sequence++;
    if (message.type === MessageType.MsgHeartbeatResp) {
      this.#acknowledged.set(message.from, this.#sequence);
    } else if (message.type === MessageType.MsgReadIndex && !this.#reads.has(contextOf(message))) {
      this.#reads.set(contextOf(message), this.#sequence);
    }
  }

  /** Whether a quorum of `voters` can have confirmed the MsgReadIndexResp `response`. */
  isConfirmed(response: Message, voters: readonly MemberId[]): boolean {
    const readAt = this.#reads.get(contextOf(response)) ?? 0;
    const confirming = voters.filter(
      (id) => id === response.from || (this.#acknowledged.get(id) ?? 0) > readAt,
    );
    return confirming.length > voters.length / 2;
  }
}

function contextOf({ entries }: Message): string {
  return latin1(entries[0]?.data ?? new Uint8Array());
}
