/** Stateless auth tokens: each carries its user's identity, so members need not store them. */
import { AuthError, type Identity } from '../../auth/index.ts';

export interface SignedTokens {
  /** Calls `done` with the token's identity, or with undefined if it is invalid or expired. */
  find(token: string, done: (identity: Identity | undefined) => void): void;
  /**
   * Issues a token. Rejects with AUTH_VERIFY_ONLY if there is no signing key, and with AUTH_FAILED
   * if password authentication is disabled.
   */
  sign(identity: Identity): Promise<string>;
}

/** For an empty `--auth-token`: users authenticate only with client certificates. */
export const NO_LOGINS: SignedTokens = {
  find: (_token, done) => done(undefined),
  sign: () =>
    Promise.reject(
      new AuthError(
        'AUTH_FAILED',
        'password authentication is disabled, since --auth-token is empty',
      ),
    ),
};
