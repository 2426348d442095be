/**
 * Remembers the users of the tokens that were issued through this proxy. A member cancels a watcher
 * when its user loses the permission, so only clients of the same user may share one (PROXY-I5).
 */
import { hash } from 'node:crypto';
import { RpcError, type UnaryCall } from '../../grpc/index.ts';
import { decoded, type ServiceEntry } from '../../member/api/decoded-request.ts';
import { AuthService } from '../../pb/index.ts';
import { forwardUnary } from './forwarded.ts';
import { type Metadata, tokenIn, type Upstream } from './upstream.ts';

/** Beyond this, the oldest tokens are forgotten. Their new watches are then shared by token only. */
export const LOGINS_MAX = 50_000;

const { Authenticate } = AuthService.methods;

const digestOf = (token: string): string => hash('sha256', token, 'base64');

export class Logins {
  /** By the token's digest, since a JWT can have a kilobyte. */
  readonly #users = new Map<string, string>();

  /** Equal only for callers that have the same permissions, now and after any change. */
  principalOf(metadata: Metadata): string {
    const token = tokenIn(metadata);
    if (token === undefined) return '';
    const user = this.#users.get(digestOf(token));
    return user === undefined ? `token ${token}` : `user ${user}`;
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
