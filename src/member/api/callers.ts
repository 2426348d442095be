/**
 * Authenticates callers, by token or client certificate, and authorizes them, while auth is
 * enabled. A request that goes through raft is authorized again when it is applied, for the user
 * found here, and fails if users or roles have changed in between.
 */

import {
  AuthError,
  type AuthStore,
  type Identity,
  indexOfToken,
  NOBODY,
} from '../../auth/index.ts';
import { CodedError } from '../../base/coded-error.ts';
import type { Call } from '../../grpc/index.ts';
import type { SignedTokens } from '../authn/signed-tokens.ts';
import type { MemberView } from '../runtime/member-view.ts';
import { type Client } from './limits/limit.ts';
import { rpcFailure } from './rpc-errors.ts';

export interface CallerOptions {
  /** Whether the common name of a verified client certificate is used as the user name. */
  readonly trustsCommonNames: boolean;
  /** The JWT provider of `--auth-token=jwt`; undefined for simple tokens. */
  readonly signedTokens?: SignedTokens | undefined;
}

/** The result of a permission check: the error if access is denied, otherwise undefined. */
export type AuthDenial = AuthError | undefined;

const BEARER = 'Bearer ';

export class Callers {
  readonly #member: MemberView;
  readonly #options: CallerOptions;

  constructor(options: CallerOptions, member: MemberView) {
    this.#options = options;
    this.#member = member;
  }

  /**
   * Calls `next` with the caller's identity, which is NOBODY without a token or certificate. An
   * invalid token fails the call. May be asynchronous: to verify a JWT, or for a simple token whose
   * login this member has not applied yet.
   */
  identify(call: Call, next: (identity: Identity) => void): void {
    if (!this.#member.auth.isEnabled) return next(NOBODY);
    this.find(call, (identity) => {
      if (identity instanceof CodedError) call.fail(rpcFailure(identity));
      else next(identity);
    });
  }

  /** Like {@link identify}, but passes an error to `done` instead of failing the call. */
  find(call: Call, done: (identity: Identity | CodedError<string>) => void): void {
    const { auth, raft } = this.#member;
    if (!auth.isEnabled) return done(NOBODY);
    const token = tokenOf(call);
    if (token === undefined) return done(recordUser(call, this.#certificateIdentity(call)));
    const { signedTokens } = this.#options;
    if (signedTokens !== undefined) {
      return signedTokens.find(token, (identity) => done(recordUser(call, identity)));
    }
    const index = indexOfToken(token);
    // A simple token contains the raft index of its login. If that entry is not applied yet, wait
    // for a ReadIndex before looking the token up.
    if (index === undefined || index <= raft.appliedIndex)
      return done(this.#tokenIdentity(call, token));
    this.#member.linearizable({
      call,
      run: () => done(this.#tokenIdentity(call, token)),
      fail: done,
    });
  }

  /** The user that a call without a token has by its certificate whenever auth is enabled; or empty. */
  certificateUser(call: Call): string {
    return tokenOf(call) === undefined ? this.#certificateIdentity(call).username : '';
  }

  /** Calls `next` if the caller is authenticated; fails the call otherwise. */
  admitUser(call: Call, next: (identity: Identity) => void): void {
    this.#admit(call, (identity) => checkAuthenticated(identity, this.#member.auth), next);
  }

  /** Calls `next` if the caller has the root role; fails the call otherwise. */
  admitRoot(call: Call, next: (identity: Identity) => void): void {
    this.#admit(call, (identity) => this.#member.auth.adminDenial(identity), next);
  }

  /**
   * Calls `next` unless `authorize` returns an error. This member's users and roles may be stale,
   * so it waits for a ReadIndex and checks again before it denies the call.
   */
  admit(
    call: Call,
    authorize: (identity: Identity) => AuthDenial,
    next: (identity: Identity) => void,
  ): void {
    if (!this.#member.auth.isEnabled) return next(NOBODY);
    this.identify(call, (identity) => {
      if (authorize(identity) === undefined) return next(identity);
      this.#member.linearizable({
        call,
        run: () => this.#admit(call, authorize, next),
        fail: (error) => call.fail(rpcFailure(error)),
      });
    });
  }

  #admit(
    call: Call,
    authorize: (identity: Identity) => AuthDenial,
    next: (identity: Identity) => void,
  ): void {
    this.identify(call, (identity) => {
      const denial = authorize(identity);
      if (denial === undefined) next(identity);
      else call.fail(rpcFailure(denial));
    });
  }

  #tokenIdentity(call: Call, token: string): Identity | AuthError {
    return recordUser(call, this.#member.auth.identityOf(token));
  }

  #certificateIdentity(call: Call): Identity {
    const username = this.#options.trustsCommonNames ? certifiedName(call) : undefined;
    if (username === undefined) return NOBODY;
    return { username, revision: this.#member.auth.revision };
  }
}

/** The client certificate's common name. Ignored for a gRPC gateway, which presents its own. */
export function certifiedName(call: Call): string | undefined {
  const name = call.clientCommonName;
  return name !== undefined && call.metadata('grpcgateway-accept') === undefined ? name : undefined;
}

/** The names by which limits select a caller. */
export function clientOf(call: Call, { username }: Pick<Identity, 'username'>): Client {
  return { user: username, commonName: certifiedName(call) ?? '' };
}

/** Returns AUTH_USER_EMPTY for an anonymous caller while auth is enabled. */
export function checkAuthenticated(
  { revision }: Identity,
  auth: Pick<AuthStore, 'isEnabled'>,
): AuthDenial {
  if (revision > 0 || !auth.isEnabled) return undefined;
  return new AuthError('AUTH_USER_EMPTY', 'user name is empty');
}

/** The auth token in the `token` or `authorization` metadata, without a `Bearer` prefix. */
export function tokenOf(call: Call): string | undefined {
  const token = call.metadata('token') ?? call.metadata('authorization');
  return token?.startsWith(BEARER) === true ? token.slice(BEARER.length) : token;
}

/** Sets `call.user` for the audit log. Returns the identity, or AUTH_INVALID_TOKEN without one. */
function recordUser(call: Call, identity: Identity | undefined): Identity | AuthError {
  if (identity === undefined) return new AuthError('AUTH_INVALID_TOKEN', 'invalid auth token');
  if (identity.username !== '') call.user = identity.username;
  return identity;
}
