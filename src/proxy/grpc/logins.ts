/**
 * Remembers the users of tokens, from the logins through this proxy, or else from a member. A member
 * cancels a watcher when its user loses the permission, so only clients of the same user may share
 * one (PROXY-I5).
 */
import { hash } from 'node:crypto';
import { RpcError, type UnaryCall } from '../../grpc/index.ts';
import { decoded, type ServiceEntry } from '../../member/api/decoded-request.ts';
import { ActivityService, AuthService } from '../../pb/index.ts';
import { forwardUnary } from './forwarded.ts';
import { ask, asRpcFailure, type Metadata, tokenIn, type Upstream } from './upstream.ts';

/** Beyond this, the oldest tokens are forgotten. A member is then asked for their users. */
export const LOGINS_MAX = 50_000;

/** A new watch waits this long for its user's name. Without it, the watch is shared by token only. */
const LOOKUP_MS = 1000;

const { Authenticate } = AuthService.methods;

const digestOf = (token: string): string => hash('sha256', token, 'base64');

export class Logins {
  /** By the token's digest, since a JWT can have a kilobyte. Empty if the members cannot name the user. */
  readonly #users = new Map<string, string>();

  /** Equal only for callers that have the same permissions, now and after any change. */
  principalOf(metadata: Metadata): string {
    const token = tokenIn(metadata);
    if (token === undefined) return '';
    const user = this.#users.get(digestOf(token));
    return user === undefined || user === '' ? `token ${token}` : `user ${user}`;
  }

  /**
   * Asks a member for the user of a token that is new to this proxy. The name inside a JWT is no
   * substitute: while auth is disabled, nothing has verified it.
   */
  async lookUp(given: Metadata, upstream: Upstream): Promise<void> {
    const { hasleader: _, ...metadata } = given;
    const token = tokenIn(metadata);
    if (token === undefined || this.#users.has(digestOf(token))) return;
    const options = { metadata, isRepeatable: true, timeoutMs: LOOKUP_MS };
    try {
      const { user } = await ask(upstream, ActivityService.methods.WhoAmI, {}, options);
      if (user !== '') this.#note(token, user);
    } catch (error) {
      if (asRpcFailure(error).code === 'Unimplemented') this.#note(token, '');
    }
  }

  service(upstream: Upstream): ServiceEntry {
    const { path } = Authenticate;
    const handler = (call: UnaryCall, bytes: Uint8Array): void => {
      const request = decoded(Authenticate.request, bytes, 'unary');
      if (request instanceof RpcError) return call.fail(request);
      const onResponse = (response?: Uint8Array): void => {
        const issued = response && decoded(Authenticate.response, response, 'stream');
        if (issued !== undefined && !(issued instanceof RpcError))
          this.#note(issued.token, request.name);
      };
      forwardUnary(call, bytes, { path, upstream, onResponse });
    };
    return [path, { kind: 'unary', handler }];
  }

  #note(token: string, user: string): void {
    this.#users.set(digestOf(token), user);
    const [oldest = ''] = this.#users.keys();
    if (this.#users.size > LOGINS_MAX) this.#users.delete(oldest);
  }
}
