/**
 * An upstream that adds a namespace prefix to request keys and strips it from response keys. Users,
 * roles, members and snapshots are not namespaced.
 */
import { KeySpace } from './key-space.ts';
import { type MethodRule, methodRules } from './namespace-rules.ts';
import {
  asRpcFailure,
  type Upstream,
  type UpstreamCall,
  type UpstreamEvents,
  type UpstreamOptions,
} from './upstream.ts';

/** Returns `upstream` itself when the prefix is empty. */
export function namespaced(upstream: Upstream, prefix: string): Upstream {
  return prefix === '' ? upstream : new Namespaced(upstream, prefix);
}

class Namespaced implements Upstream {
  readonly #upstream: Upstream;
  readonly #rules: ReadonlyMap<string, MethodRule>;

  constructor(upstream: Upstream, prefix: string) {
    this.#upstream = upstream;
    this.#rules = methodRules(new KeySpace(prefix));
  }

  async call(path: string, request: Uint8Array, options: UpstreamOptions): Promise<Uint8Array> {
    const rule = this.#rules.get(path);
    if (rule === undefined) return this.#upstream.call(path, request, options);
    return rule.leave(await this.#upstream.call(path, rule.enter(request), options));
  }

  open(path: string, options: UpstreamOptions, events: UpstreamEvents): UpstreamCall {
    const rule = this.#rules.get(path);
    if (rule === undefined) return this.#upstream.open(path, options, events);
    /** Rewrites and forwards a message. Fails the call if the message cannot be decoded. */
    const forward = <T>(
      change: () => Uint8Array,
      to: (message: Uint8Array) => T,
    ): T | undefined => {
      let message: Uint8Array;
      try {
        message = change();
      } catch (error) {
        call.cancel();
        events.onEnd(asRpcFailure(error));
        return undefined;
      }
      return to(message);
    };
    const call = this.#upstream.open(path, options, {
      onMessage: (message) => {
        forward(
          () => rule.leave(message),
          (response) => events.onMessage(response),
        );
      },
      onDrain: () => events.onDrain?.(),
      onAvoided: () => events.onAvoided?.(),
      onLeaderless: () => events.onLeaderless?.(),
      onEnd: (failure) => events.onEnd(failure),
    });
    return {
      get endpoint() {
        return call.endpoint;
      },
      get isAtLiveMember() {
        return call.isAtLiveMember;
      },
      send: (message) =>
        forward(
          () => rule.enter(message),
          (prefixed) => call.send(prefixed),
        ) ?? true,
      halfClose: () => call.halfClose(),
      pause: () => call.pause(),
      resume: () => call.resume(),
      cancel: () => call.cancel(),
    };
  }
}
