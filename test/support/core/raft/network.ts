/**
 * Members in one process, with a reliable, ordered network that delivers when the test calls
 * `settle`.
 */
import assert from 'node:assert/strict';
import type { Message } from '../../../../src/pb/index.ts';
import { Member, type MemberOptions } from './member.ts';

export class Network {
  readonly members: ReadonlyMap<bigint, Member>;
  /** Members that neither send nor receive. */
  readonly isolated = new Set<bigint>();

  constructor(size: number, options: Omit<MemberOptions, 'id'> = {}) {
    const voters = Array.from({ length: size }, (_, at) => BigInt(at + 1));
    this.members = new Map(voters.map((id) => [id, new Member({ voters, ...options, id })]));
  }

  member(id: bigint): Member {
    const member = this.members.get(id);
    assert.ok(member !== undefined, `member ${id} exists`);
    return member;
  }

  drops({ from, to }: Message): boolean {
    return this.isolated.has(from) || this.isolated.has(to);
  }

  /**
   * Processes Readys and delivers messages until the cluster is idle. `observe` gets the messages of
   * each hop before they are delivered, and finally an empty list.
   */
  settle(observe?: (messages: readonly Message[]) => void): void {
    for (let round = 0; ; round++) {
      assert.ok(round < 10_000, 'a network without input comes to rest');
      const messages = [...this.members.values()].flatMap((member) => member.sent());
      observe?.(messages);
      if (messages.length === 0) return;
      for (const message of messages) {
        if (this.drops(message)) continue;
        this.members.get(message.to)?.raft.step(message);
      }
    }
  }

  /** Makes `id` campaign, and settles the network. */
  elect(id: bigint): Member {
    assert.ok(this.member(id).raft.campaign(), `member ${id} may stand`);
    this.settle();
    return this.member(id);
  }
}
