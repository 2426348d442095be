/**
 * Checks every read index, so that a violation fails the run even if no client happens to read a key
 * that it makes stale:
 *
 * - The index covers every entry that any member had committed when the read was requested.
 * - The leader has received heartbeat responses from a quorum that were sent after the read was
 *   requested (Raft thesis §6.4); the requester counts if it was in the leader's term (RAFT-I16).
 *   This catches a bug without a second leader at the right moment.
 */
import assert from 'node:assert/strict';
import { latin1 } from '../../../src/base/bytes.ts';
import type { LogIndex, MemberId, Term } from '../../../src/base/ids.ts';
import type { Member } from '../../../src/member/runtime/member.ts';
import { type Message, MessageType } from '../../../src/pb/index.ts';
import { Raft, type Ready } from '../../../src/raft/index.ts';

interface Request {
  readonly sequence: number;
  readonly from: MemberId;
  readonly term: Term;
  /** The highest commit index of any member at that time. */
  readonly commit: LogIndex;
}

export interface ReadMonitorPorts {
  /** The sets of voters that the member may have used since the last step. */
  readonly voters: () => readonly (readonly MemberId[])[];
  readonly failed: (text: string) => void;
}

interface Observed extends ReadMonitorPorts {
  readonly id: MemberId;
  /** By sender: the sequence number of the newest heartbeat response that has arrived. */
  readonly acknowledged: Map<MemberId, number>;
  /** The contexts of the member's own reads that another leader has confirmed. */
  readonly forwarded: Set<string>;
}

export class ReadMonitor {
  #commit: LogIndex = 0;
  /** Orders the requests and heartbeat responses of all members. */
  #sequence = 0;
  /** The first request with each context. */
  readonly #requests = new Map<string, Request>();
  /** The sequence number of each heartbeat response; of the last, if several are identical. */
  readonly #responses = new Map<string, number>();

  committed(index: LogIndex): void {
    this.#commit = Math.max(this.#commit, index);
  }

  observe(member: Member, ports: ReadMonitorPorts): void {
    const raft = member.raft.status;
    assert(raft instanceof Raft);
    const observed = {
      ...ports,
      id: raft.id,
      acknowledged: new Map(),
      forwarded: new Set<string>(),
    };
    const readIndex = raft.readIndex.bind(raft);
    raft.readIndex = (context) => {
      const request = {
        sequence: ++this.#sequence,
        from: raft.id,
        term: raft.term,
        commit: this.#commit,
      };
      if (!this.#requests.has(latin1(context))) this.#requests.set(latin1(context), request);
      return readIndex(context);
    };
    const step = raft.step.bind(raft);
    raft.step = (message) => {
      this.#received(observed, message);
      step(message);
    };
    const takeReady = raft.ready.bind(raft);
    raft.ready = () => {
      const ready = takeReady();
      this.#checkOutput(
        observed,
        [...ready.messages, ...ready.messagesAfterPersist],
        ready.readStates,
      );
      return ready;
    };
    const takeVolatile = raft.volatileReady.bind(raft);
    raft.volatileReady = () => {
      const ready = takeVolatile();
      if (ready !== undefined) this.#checkOutput(observed, ready.messages, ready.readStates);
      return ready;
    };
  }

  #received({ acknowledged, forwarded }: Observed, message: Message): void {
    if (message.type === MessageType.MsgReadIndexResp) forwarded.add(contextOf(message));
    if (message.type !== MessageType.MsgHeartbeatResp) return;
    const sent = this.#responses.get(responseKey(message)) ?? 0;
    acknowledged.set(message.from, Math.max(sent, acknowledged.get(message.from) ?? 0));
  }

  #checkOutput(
    observed: Observed,
    messages: readonly Message[],
    readStates: Ready['readStates'],
  ): void {
    for (const message of messages) {
      if (message.type === MessageType.MsgHeartbeatResp) {
        this.#responses.set(responseKey(message), ++this.#sequence);
      } else if (message.type === MessageType.MsgReadIndexResp) {
        this.#check(observed, contextOf(message), message);
      }
    }
    for (const state of readStates) {
      const context = latin1(state.context);
      if (!observed.forwarded.has(context)) this.#check(observed, context, { index: state.index });
    }
  }

  #check(
    { id, acknowledged, voters, failed }: Observed,
    context: string,
    { index, term }: { index: LogIndex; term?: Term },
  ): void {
    const request = this.#requests.get(context);
    assert(request !== undefined, 'a read is requested before it is confirmed');
    if (index < request.commit) {
      failed(`confirms index ${index} for a read requested after ${request.commit} was committed`);
    }
    const confirms = (voter: MemberId): boolean =>
      voter === id ||
      (voter === request.from && term === request.term) ||
      (acknowledged.get(voter) ?? 0) > request.sequence;
    if (!voters().some((ids) => ids.filter(confirms).length > ids.length / 2)) {
      failed(`confirms index ${index} without a quorum's responses that are newer than the read`);
    }
  }
}

function contextOf({ entries }: Message): string {
  return latin1(entries[0]?.data ?? new Uint8Array());
}

function responseKey({ from, to, term, context }: Message): string {
  return `${from} ${to} ${term} ${latin1(context ?? new Uint8Array())}`;
}
