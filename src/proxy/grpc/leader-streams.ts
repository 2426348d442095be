/**
 * Lets each member decide how long clients wait for a leader. It does so in election timeouts, whose
 * length it does not reveal, so the proxy keeps one empty Watch stream there that requires a leader.
 * A stream with watchers is no substitute: it is redirected sooner, or has a token and must stay open.
 */
import { WatchService } from '../../pb/index.ts';
import type { Upstream, UpstreamCall } from './upstream.ts';

/** A stream with watchers. */
export interface ServedStream {
  readonly endpoint: string | undefined;
  readonly awaitsLeader: boolean;
}

const IGNORED = { onMessage: (): void => undefined, onEnd: (): void => undefined };

export class LeaderStreams {
  readonly #upstream: Upstream;
  readonly #calls = new Map<string, UpstreamCall>();

  constructor(upstream: Upstream) {
    this.#upstream = upstream;
  }

  /** Whether the member is not frozen, and still serves the streams that require a leader. */
  isServedAt(endpoint: string | undefined): boolean {
    const call = endpoint === undefined ? undefined : this.#calls.get(endpoint);
    return call?.isAtLiveMember === true && call.endpoint === endpoint;
  }

  /** Keeps a stream at each member that one of `streams` uses, and at no other. */
  update(streams: Iterable<ServedStream>): void {
    const used = new Set<string>();
    const leaderless = new Set<string>();
    for (const { endpoint, awaitsLeader } of streams) {
      if (endpoint === undefined) continue;
      used.add(endpoint);
      if (awaitsLeader) leaderless.add(endpoint);
    }
    for (const [endpoint, call] of this.#calls) {
      // A member may hold a new stream during an election, which would look like an open one.
      if (leaderless.has(endpoint) || (used.has(endpoint) && this.isServedAt(endpoint))) continue;
      call.cancel();
      this.#calls.delete(endpoint);
    }
    for (const stayAt of used) {
      if (this.#calls.has(stayAt)) continue;
      const options = { metadata: { hasleader: 'true' }, stayAt };
      this.#calls.set(
        stayAt,
        this.#upstream.open(WatchService.methods.Watch.path, options, IGNORED),
      );
    }
  }
}
