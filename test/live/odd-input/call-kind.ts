/** What the generators of calls have in common. */
import type { Draw } from './draw.ts';
import type { Listener, Request } from './exchange.ts';

/** The listeners of one member. */
export interface MemberListeners {
  readonly client: Listener;
  readonly peer: Listener;
  readonly console: Listener;
  readonly metrics: Listener;
}

export interface Listeners {
  readonly members: readonly MemberListeners[];
  readonly grpcProxy: Listener;
  readonly tcpGateway: Listener;
  readonly v2Proxy: Listener;
}

/** The share of a call that takes as long as many others. */
export const SLOW = 60;

/** One method or route, and one way to reach it. */
export interface CallKind {
  /** The method or route. */
  readonly subject: string;
  /** The protocol or proxy. */
  readonly via: string;
  /**
   * For a subject that cannot succeed in this test: the response that shows that its handler has run.
   * Every other subject must succeed at least once.
   */
  readonly rejection?: RegExp | undefined;
  /** It can change what other calls depend on, such as auth, alarms or the leader. */
  readonly isDisruptive?: boolean;
  /** In how many of 1,000 rounds it is called; in all unless given. */
  readonly share?: number;
  /** Only the last batch calls it, so that the first meets a cluster where it has never happened. */
  readonly isIrreversible?: boolean;
  /** It makes one mistake of its own, and is otherwise plausible. */
  readonly hasOneMistake?: boolean;
  readonly generate: (draw: Draw, listeners: Listeners) => Request;
}

export function anyMember({ random }: Draw, { members }: Listeners): MemberListeners {
  return random.pick(members);
}
