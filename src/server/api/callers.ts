/**
 * Finds out who makes a call, by token or certificate, and whether they may, while auth is on. A
 * request that goes through the log is checked again when it is applied, for the name that was
 * found here, and fails if users or roles have changed since.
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
import type { MemberView } from '../member/member-view.ts';
import { rpcFailure } from './rpc-errors.ts';

export interface CallerOptions {
  /** Whether the name in a verified certificate is the name of a user. */
  readonly trustsCommonNames: boolean;
  /**
   * The JSON web tokens of `--auth-token=jwt`; undefined for simple tokens, which members remember.
   */
  readonly signedTokens?: SignedTokens | undefined;
}

/** The error for a caller who may not; undefined for one who may. */
export type AuthRefusal = AuthError | undefined;

const BEARER = 'Bearer ';

export class Callers {
  readonly #member: MemberView;
  readonly #options: CallerOptions;

  constructor(options: CallerOptions, member: MemberView) {
    this.#options = options;
    this.#member = member;
  }

  /**
   * Calls `goOn` with the identity of the caller, which is NOBODY without a token or certificate.
   * An unknown token fails the call. Waits only for a token of a login that this member has yet to
   * apply.
   */
  identify(call: Call, goOn: (identity: Identity) => void): void {
    if (!this.#member.auth.isEnabled) return goOn(NOBODY);
    this.find(call, (identity) => {
      if (identity instanceof CodedError) call.fail(rpcFailure(identity));
      else goOn(identity);
    });
  }

  /** As {@link identify}, but `done` gets the error of an unknown token, and the call goes on. */
  find(call: Call, done: (identity: Identity | CodedError<string>) => void): void {
    const { auth, raft } = this.#member;
    if (!auth.isEnabled) return done(NOBODY);
    const token = tokenOf(call);
    if (token === undefined) return done(noted(call, this.#certified(call)));
    const { signedTokens } = this.#options;
    if (signedTokens !== undefined) {
      return signedTokens.find(token, (identity) => done(noted(call, identity)));
    }
    const index = indexOfToken(token);
    // A simple token names the log entry of its login. If that is still to come, it may be known
    // once this member has caught up with the others.
    if (index === undefined || index <= raft.appliedIndex) return done(this.#holder(call, token));
    this.#member.linearizable({
      run: () => done(this.#holder(call, token)),
      fail: done,
    });
  }

  /** Calls `goOn` if the caller is any user; fails the call otherwise. */
  admitUser(call: Call, goOn: (identity: Identity) => void): void {
    this.#admit(call, (identity) => anonymousRefusal(identity, this.#member.auth), goOn);
  }

  /** Calls `goOn` if the caller has the role root; fails the call otherwise. */
  admitRoot(call: Call, goOn: (identity: Identity) => void): void {
    this.#admit(call, (identity) => this.#member.auth.adminRefusal(identity), goOn);
  }

  /**
   * Calls `goOn` unless `refusalOf` has a reason against the caller. Users and roles may be out of
   * date on this member, so it catches up with the others before it refuses anybody.
   */
  admit(
    call: Call,
    refusalOf: (identity: Identity) => AuthRefusal,
    goOn: (identity: Identity) => void,
  ): void {
    if (!this.#member.auth.isEnabled) return goOn(NOBODY);
    this.identify(call, (identity) => {
      if (refusalOf(identity) === undefined) return goOn(identity);
      this.#member.linearizable({
        run: () => this.#admit(call, refusalOf, goOn),
        fail: (error) => call.fail(rpcFailure(error)),
      });
    });
  }

  #admit(
    call: Call,
    refusalOf: (identity: Identity) => AuthRefusal,
    goOn: (identity: Identity) => void,
  ): void {
    this.identify(call, (identity) => {
      const refusal = refusalOf(identity);
      if (refusal === undefined) goOn(identity);
      else call.fail(rpcFailure(refusal));
    });
  }

  #holder(call: Call, token: string): Identity | AuthError {
    return noted(call, this.#member.auth.identityOf(token));
  }

  #certified(call: Call): Identity {
    const username = this.#options.trustsCommonNames ? certifiedName(call) : undefined;
    if (username === undefined) return NOBODY;
    return { username, revision: this.#member.auth.revision };
  }
}

/** The name in the caller's certificate. A JSON gateway shows its own, not that of its client. */
export function certifiedName(call: Call): string | undefined {
  return call.metadata('grpcgateway-accept') === undefined ? call.clientCommonName : undefined;
}

/** The refusal for a caller without an identity, while auth is on. */
export function anonymousRefusal(
  { revision }: Identity,
  auth: Pick<AuthStore, 'isEnabled'>,
): AuthRefusal {
  if (revision > 0 || !auth.isEnabled) return undefined;
  return new AuthError('AUTH_USER_EMPTY', 'user name is empty');
}

/**
 * The token in a call's metadata, as clients of etcd send it or, behind `Bearer`, as web
 * applications do.
 */
export function tokenOf(call: Call): string | undefined {
  const token = call.metadata('token') ?? call.metadata('authorization');
  return token?.startsWith(BEARER) === true ? token.slice(BEARER.length) : token;
}

/**
 * Sets the user of the call, for the audit log, and returns the identity; an error if there is
 * none.
 */
function noted(call: Call, identity: Identity | undefined): Identity | AuthError {
  if (identity === undefined) return new AuthError('AUTH_INVALID_TOKEN', 'invalid auth token');
  if (identity.username !== '') call.user = identity.username;
  return identity;
}
