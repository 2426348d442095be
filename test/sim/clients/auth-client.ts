/**
 * A user who logs in, and does what it may and what it may not, now and then by a token of former
 * days. Root gives commands on users and roles, too.
 */
import { AuthenticateRequest, AuthenticateResponse } from '../../../src/pb/index.ts';
import { authStepOf } from '../../support/core/auth/auth-step.ts';
import type { AuthCall, Login } from '../check/auth.ts';
import type { CallOutcome, WireCall } from '../network/client-connection.ts';
import type { Asked, AuthDraws } from './auth-draws.ts';
import { type ClientOptions, type ClientPorts, SimClient } from './sim-client.ts';

/** Tokens that a client goes on to try. */
const TOKENS_KEPT = 4;
const DENIALS: readonly string[] = [
  'etcdserver: permission denied',
  'etcdserver: authentication failed, invalid user ID or password',
];
/** After which a client logs in. */
const UNKNOWN: readonly string[] = [
  'etcdserver: invalid auth token',
  'etcdserver: user name is empty',
];

export interface AuthClientPorts extends ClientPorts {
  readonly draws: AuthDraws;
  /** The last entry that anybody has applied. */
  readonly applied: () => number;
}

export interface AuthClientOptions extends ClientOptions {
  readonly name: string;
  /** What it asks for first, in this order, each until it is done. */
  readonly beginning: readonly Asked[];
}

export class AuthClient extends SimClient {
  /** Those that were carried out, or refused to the user. */
  readonly calls: AuthCall[] = [];
  readonly #name: string;
  readonly #beginning: Asked[];
  readonly #ports: AuthClientPorts;
  /** The newest first. */
  readonly #tokens: string[] = [];
  #isUnknown = false;

  constructor(options: AuthClientOptions, ports: AuthClientPorts) {
    super(options, ports);
    this.#name = options.name;
    this.#beginning = [...options.beginning];
    this.#ports = ports;
    ports.host.commonName = undefined;
  }

  /** It has done what it had to do first. */
  get hasBegun(): boolean {
    return this.#beginning.length === 0;
  }

  protected act(): void {
    const { random } = this.ports;
    if (random.chance(20)) this.leave();
    if (this.#isUnknown || random.chance(30)) this.#logIn();
    else this.#ask();
  }

  #logIn(): void {
    const name = this.#name;
    const asked: Login = { kind: 'login', name, password: this.#ports.draws.passwordOf(name) };
    const request = {
      path: '/etcdserverpb.Auth/Authenticate',
      bytes: AuthenticateRequest.encode(asked),
    };
    this.#isUnknown = false;
    this.#send({ asked, token: undefined }, request, (response) => {
      this.#tokens.unshift(AuthenticateResponse.decode(response).token);
      this.#tokens.splice(TOKENS_KEPT);
    });
  }

  #ask(): void {
    const { random } = this.ports;
    const { asked, ...request } = this.#beginning[0] ?? this.#ports.draws.request(this.#name);
    const isOld = random.chance(150) && this.#tokens.length > 0;
    const token = isOld ? random.pick(this.#tokens) : this.#tokens[0];
    const headers = token === undefined ? {} : { token };
    this.#send({ asked, token }, { ...request, headers }, () => this.#beginning.shift());
  }

  #send(
    { asked, token }: Pick<AuthCall, 'asked' | 'token'>,
    request: WireCall,
    answered: (response: Uint8Array) => void,
  ): void {
    const from = mayBeBehind(asked) ? 0 : this.#ports.applied();
    this.call(request, (outcome) => {
      const isAllowed = outcome.kind === 'answered';
      const text = this.#textOf(asked.kind, outcome);
      // Of leases without keys the log decides nothing.
      const isAboutLease = asked.kind === 'leaseGrant' || asked.kind === 'leaseRevoke';
      if (!isAboutLease && (isAllowed || DENIALS.includes(text))) {
        this.calls.push({ asked, token, isAllowed, from, to: this.#ports.applied() });
      }
      if (UNKNOWN.includes(text)) this.#isUnknown = true;
      if (isAllowed) answered(outcome.response);
      else if (outcome.kind !== 'failed') this.leave();
      this.next();
    });
  }

  #textOf(kind: AuthCall['asked']['kind'], outcome: CallOutcome): string {
    const text = outcome.kind === 'failed' ? outcome.failure.message : outcome.kind;
    this.ports.network.trace.note(`c${this.number} ${this.#name} ${kind} ${text}`);
    return text;
  }
}

/**
 * Whether it may be answered by what a member knows that is far behind. Commands are such: whose token
 * it is says the member that is asked, and the log judges by the name alone, as in etcd.
 */
function mayBeBehind(asked: AuthCall['asked']): boolean {
  if (asked.kind === 'login') return false;
  return asked.kind === 'range' ? asked.request.serializable : authStepOf(asked) !== undefined;
}
