/**
 * Delivers transport events to the member in a later turn, so that `send` never calls back into
 * raft. A peer is reported unreachable once per turn, however many of its messages were dropped.
 */
import type { MemberId } from '../../base/ids.ts';
import type { PeerEvents } from '../../base/ports/peer-transport.ts';
import type { Scheduler } from '../../base/ports/scheduler.ts';
import type { Message } from '../../pb/index.ts';

export class DeferredEvents {
  readonly #events: PeerEvents<Message>;
  readonly #scheduler: Scheduler;
  #unreachable = new Set<MemberId>();
  #others: (() => void)[] = [];
  #isScheduled = false;
  #isStopped = false;

  constructor(events: PeerEvents<Message>, scheduler: Scheduler) {
    this.#events = events;
    this.#scheduler = scheduler;
  }

  unreachable(id: MemberId): void {
    this.#unreachable.add(id);
    this.#schedule();
  }

  snapshotSent(id: MemberId, isSaved: boolean): void {
    this.#defer(() => this.#events.snapshotSent(id, isSaved));
  }

  gone(id: MemberId): void {
    this.#defer(() => this.#events.gone(id));
  }

  removed(): void {
    this.#defer(() => this.#events.removed());
  }

  becameActive(id: MemberId): void {
    this.#defer(() => this.#events.becameActive(id));
  }

  /** Not deferred: messages come from a socket, so the member is not on the call stack. */
  received(messages: readonly Message[]): void {
    if (!this.#isStopped) this.#events.received(messages);
  }

  /** Discards pending and future events. */
  stop(): void {
    this.#isStopped = true;
  }

  #defer(event: () => void): void {
    this.#others.push(event);
    this.#schedule();
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#scheduler.defer(() => this.#flush());
  }

  #flush(): void {
    this.#isScheduled = false;
    const unreachable = this.#unreachable;
    const others = this.#others;
    this.#unreachable = new Set();
    this.#others = [];
    if (this.#isStopped) return;
    for (const id of unreachable) this.#events.unreachable(id);
    for (const emit of others) emit();
  }
}
