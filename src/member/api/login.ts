/**
 * Auth.Authenticate. The member that receives the call checks the password. A simple token is then
 * replicated through raft, so that all members accept it; a JWT is signed locally.
 */

import { AuthError } from '../../auth/index.ts';
import type { Random } from '../../base/ports/random.ts';
import type { UnaryCall } from '../../grpc/index.ts';
import { type AuthenticateRequest, InternalAuthenticateRequest } from '../../pb/index.ts';
import type { Outcome } from '../apply/requests.ts';
import type { Passwords } from '../authn/passwords.ts';
import type { SignedTokens } from '../authn/signed-tokens.ts';
import type { MemberView } from '../runtime/member-view.ts';
import { type RateLimiter } from './limits/rate-limiter.ts';
import { rpcFailure, unexpectedFailure } from './rpc-errors.ts';

const LETTERS = 'abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ';
const TOKEN_LETTERS = 16;

type Done = (outcome: Outcome<'authenticate'>) => void;

export interface LoginPorts {
  readonly passwords: Passwords;
  readonly random: Random;
  readonly rates: Pick<RateLimiter, 'admitsLogin'>;
  readonly signedTokens: SignedTokens | undefined;
}

export class Login {
  readonly #member: MemberView;
  readonly #ports: LoginPorts;

  constructor(member: MemberView, ports: LoginPorts) {
    this.#member = member;
    this.#ports = ports;
  }

  /** Checks the password, and calls `done` with the token, or fails the call. */
  run(call: UnaryCall, request: AuthenticateRequest, done: Done): void {
    this.#member.linearizable({
      call,
      run: () => void this.#check(call, request, done),
      fail: (error) => call.fail(rpcFailure(error)),
    });
  }

  async #check(call: UnaryCall, request: AuthenticateRequest, done: Done): Promise<void> {
    const { auth } = this.#member;
    const { revision } = auth;
    try {
      const hash = auth.passwordHash(request.name);
      const isValid = await this.#ports.passwords.check({ ...request, hash }, call);
      if (!isValid) throw new AuthError('AUTH_FAILED', 'authentication failed');
    } catch (error) {
      call.fail(unexpectedFailure(error, this.#member));
      return;
    }
    if (!call.cancelled && this.#ports.rates.admitsLogin(call, request.name))
      this.#propose(call, request, { revision, done });
  }

  #propose(
    call: UnaryCall,
    request: AuthenticateRequest,
    { revision, done }: { readonly revision: number; readonly done: Done },
  ): void {
    const { name } = request;
    const { signedTokens } = this.#ports;
    const simpleToken = signedTokens === undefined ? this.#randomToken() : '';
    const entry = InternalAuthenticateRequest.create({ name, simpleToken });
    const onApplied: Done = (outcome) => {
      // If users or roles changed since the check, the password may have too, so check it again.
      const isStale = outcome.error === undefined && this.#member.auth.revision !== revision;
      if (isStale) {
        if (!call.cancelled) this.run(call, request, done);
      } else if (signedTokens === undefined || outcome.error !== undefined) {
        done(outcome);
      } else {
        signedTokens.sign({ username: name, revision }).then(
          (token) => done({ ...outcome, response: { ...outcome.response, token } }),
          (error: unknown) => call.fail(unexpectedFailure(error, this.#member)),
        );
      }
    };
    this.#member.propose('authenticate', entry, onApplied, { call });
  }

  #randomToken(): string {
    const { random } = this.#ports;
    const letter = (): string => LETTERS.charAt(random.below(LETTERS.length));
    return Array.from({ length: TOKEN_LETTERS }, letter).join('');
  }
}
