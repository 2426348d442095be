/** Tokens that name their user themselves, so that no member has to remember them. */
import { AuthError, type Identity } from '../../auth/index.ts';

export interface SignedTokens {
  /** Calls `done` with the user of the token; with undefined if it is not valid, or no longer. */
  find(token: string, done: (identity: Identity | undefined) => void): void;
  /**
   * Makes a token for a user. Rejects with AUTH_VERIFY_ONLY where there is no key to sign with, and
   * with AUTH_FAILED where there are no logins at all.
   */
  sign(identity: Identity): Promise<string>;
}

/** For a cluster without logins, whose users are known by their certificates alone. */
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
