/** Validates the sender and receiver of every incoming raft message, from a stream or a POST. */

import type { BoundedLog } from '../../base/bounded-log.ts';
import type { MemberId } from '../../base/ids.ts';
import { hexId } from '../../member/cluster/member.ts';
import type { Message } from '../../pb/index.ts';

export interface InboxPorts {
  readonly boundedLog: BoundedLog;
  readonly isRemoved: (id: MemberId) => boolean;
  readonly received: (messages: readonly Message[]) => void;
}

/** The reasons for rejecting a message. The texts are etcd's. */
export type InboxRejection =
  'cannot process message from removed member' | 'cannot process message to mismatch member';

export class Inbox {
  readonly #localId: MemberId;
  readonly #ports: InboxPorts;

  constructor(localId: MemberId, ports: InboxPorts) {
    this.#localId = localId;
    this.#ports = ports;
  }

  /** Delivers messages from a stream, and drops the rejected ones. */
  receive(messages: readonly Message[]): void {
    const accepted = messages.filter((message) => this.#validate(message) === undefined);
    if (accepted.length > 0) this.#ports.received(accepted);
  }

  /** Delivers a POSTed message. Returns the reason if it is rejected. */
  post(message: Message): InboxRejection | undefined {
    const rejection = this.#validate(message);
    if (rejection === undefined) this.#ports.received([message]);
    return rejection;
  }

  #validate({ from, to }: Message): InboxRejection | undefined {
    const { boundedLog, isRemoved } = this.#ports;
    if (isRemoved(from)) {
      boundedLog.warn('rejected Raft message from removed member', {
        'local-member-id': hexId(this.#localId),
        'removed-member-id': hexId(from),
      });
      return 'cannot process message from removed member';
    }
    if (to !== this.#localId) {
      boundedLog.warn('rejected Raft message to mismatch member', {
        'local-member-id': hexId(this.#localId),
        'mismatch-member-id': hexId(to),
      });
      return 'cannot process message to mismatch member';
    }
    return undefined;
  }
}
