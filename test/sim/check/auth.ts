/**
 * Who was let do what, held against a model that goes through the log entry by entry: users, roles,
 * passwords and tokens as they were when each entry was applied.
 */
import { latin1 } from '../../../src/base/bytes.ts';
import type { LogIndex } from '../../../src/base/ids.ts';
import type { KeyRequest } from '../../../src/member/apply/key-permissions.ts';
import type { LoggedRequest } from '../../../src/member/apply/requests.ts';
import type { AlarmRequest } from '../../../src/pb/index.ts';
import { AlarmAction, PermissionType, type RequestOp } from '../../../src/pb/index.ts';
import { AuthModel } from '../../support/core/auth/auth-model.ts';
import { authStepOf } from '../../support/core/auth/auth-step.ts';
import type { Revision, Violation } from './history.ts';

/** An entry with a request, which somebody has applied. */
export interface AppliedRequest {
  readonly index: LogIndex;
  readonly logged: LoggedRequest;
}

/** A revision, and the entry that made it. */
export interface AppliedRevision extends Revision {
  readonly index: LogIndex;
}

/** A request that was carried out, or refused for want of permission; of other failures nothing is said. */
export interface AuthCall {
  /** Undefined: the caller shows none. */
  readonly token: string | undefined;
  readonly asked: KeyRequest | Login;
  readonly isAllowed: boolean;
  /**
   * The last index that any member had applied when the request was sent; 0 if a lagging member may
   * serve the request.
   */
  readonly from: LogIndex;
  /** The last index that any member had applied when the response arrived. */
  readonly to: LogIndex;
}

export interface Login {
  readonly kind: 'login';
  readonly name: string;
  readonly password: string;
}

/** Users and roles as a member had them when it had applied `index`. */
export interface SeenAuth {
  readonly member: string;
  readonly index: LogIndex;
  readonly text: string;
}

export interface AuthRun {
  readonly requests: readonly AppliedRequest[];
  readonly revisions: readonly AppliedRevision[];
  readonly calls: readonly AuthCall[];
  readonly seen: readonly SeenAuth[];
}

export interface AuthChecks {
  readonly violations: readonly Violation[];
  /** Writes that were proposed and refused when they were applied: because of the revision, or rights. */
  readonly refused: { readonly stale: number; readonly denied: number };
}

export function checkAuth(run: AuthRun): AuthChecks {
  return new AuthReplay(run).check();
}

/** Keys that a request reads or writes. */
interface Need {
  readonly type: number;
  readonly key: string;
  readonly rangeEnd: string;
}

class AuthReplay {
  readonly #run: AuthRun;
  readonly #model = new AuthModel();
  readonly #passwords = new Map<string, string>();
  readonly #tokens = new Map<string, string>();
  /** The lease of each key that there is. */
  readonly #rows = new Map<string, bigint>();
  readonly #alarms = new Set<string>();
  readonly #violations: Violation[] = [];
  readonly #refused = { stale: 0, denied: 0 };
  /** Calls that no state so far explains. */
  readonly #open: Set<AuthCall>;
  /** The entry that made the model what it is. */
  #since: LogIndex = 0;

  constructor(run: AuthRun) {
    this.#run = run;
    this.#open = new Set(run.calls);
  }

  check(): AuthChecks {
    const revisions = new Map(this.#run.revisions.map((one) => [one.index, one]));
    for (const { index, logged } of this.#run.requests) {
      this.#compare(index - 1);
      this.#apply(index, logged, revisions.get(index));
      this.#since = index;
    }
    this.#compare(Infinity);
    for (const { asked, isAllowed, from, to } of this.#open) {
      const text = `${asked.kind} was ${isAllowed ? 'allowed' : 'refused'} between ${from} and ${to}`;
      this.#violated('auth-calls', text);
    }
    return { violations: this.#violations, refused: this.#refused };
  }

  #violated(rule: string, text: string): void {
    this.#violations.push({ rule, text });
  }

  /** The model is as members are from `#since` to `through`. */
  #compare(through: LogIndex): void {
    for (const call of this.#open) {
      const isNow = call.from <= through && call.to >= this.#since;
      if (isNow && this.#judges(call) === call.isAllowed) this.#open.delete(call);
    }
    const expected = this.#model.text;
    for (const { member, index, text } of this.#run.seen) {
      if (index < this.#since || index > through || text === expected) continue;
      this.#violated('auth-state', `${member} at ${index} holds ${text}, not ${expected}`);
    }
  }

  /** Undefined where a call fails for another reason. */
  #judges({ asked, token }: AuthCall): boolean | undefined {
    const model = this.#model;
    if (asked.kind === 'login') {
      return model.isEnabled ? this.#passwords.get(asked.name) === asked.password : undefined;
    }
    if (!model.isEnabled) return true;
    const user = token === undefined ? undefined : this.#tokens.get(token);
    return user === undefined ? undefined : this.#may(user, asked);
  }

  #may(user: string, asked: KeyRequest): boolean {
    if (authStepOf(asked) !== undefined) return this.#model.holds(user, 'root');
    return this.#needsOf(asked).every((need) => this.#model.mayAll(user, need, need.type));
  }

  #apply(index: LogIndex, logged: LoggedRequest, revision: AppliedRevision | undefined): void {
    const { username } = logged.identity;
    if (logged.kind === 'alarm') this.#followAlarm(logged.request);
    const step = authStepOf(logged);
    if (step !== undefined) {
      const isRoot = !this.#model.isEnabled || this.#model.holds(username, 'root');
      if (isRoot && this.#model.perform(step) !== 'refused') this.#follow(index, logged);
    } else if (logged.kind === 'authenticate' && this.#model.isEnabled) this.#follow(index, logged);
    else this.#checkWrite(index, logged, revision);
    for (const { key, row } of revision?.changes ?? []) {
      if (row === undefined) this.#rows.delete(key);
      else this.#rows.set(key, row.lease);
    }
  }

  #followAlarm({ action, memberID, alarm }: AlarmRequest): void {
    if (action === AlarmAction.ACTIVATE) this.#alarms.add(`${memberID} ${alarm}`);
    if (action === AlarmAction.DEACTIVATE) this.#alarms.delete(`${memberID} ${alarm}`);
  }

  /** What becomes of passwords and tokens. */
  #follow(index: LogIndex, { kind, request }: LoggedRequest): void {
    if (kind === 'authDisable') this.#tokens.clear();
    if (kind === 'authenticate' && this.#model.users.includes(request.name)) {
      this.#tokens.set(`${request.simpleToken}.${index - 1}`, request.name);
    }
    if (kind === 'authUserAdd' || kind === 'authUserChangePassword') {
      this.#passwords.set(request.name, Buffer.from(request.hashedPassword, 'base64').toString());
    }
    if (kind === 'authUserDelete') this.#passwords.delete(request.name);
    if (kind !== 'authUserDelete' && kind !== 'authUserChangePassword') return;
    for (const [token, user] of this.#tokens) if (user === request.name) this.#tokens.delete(token);
  }

  #checkWrite(index: LogIndex, logged: LoggedRequest, revision: AppliedRevision | undefined): void {
    const { kind, identity, request } = logged;
    const { username: user, revision: foundBy } = identity;
    const isStale = this.#isStale(logged);
    const isAllowed = !this.#model.isEnabled || (!isStale && this.#may(user, logged));
    if (isStale) this.#refused.stale++;
    else if (!isAllowed) this.#refused.denied++;
    const who = `${kind} of '${user}' (revision ${foundBy} of ${this.#model.revision}) at ${index}`;
    if (!isAllowed && revision !== undefined) this.#violated('auth-widened', `${who} was done`);
    // Other writes may find that there is nothing to do.
    const isSure =
      kind === 'put' &&
      request.lease === 0n &&
      this.#alarms.size === 0 &&
      (this.#rows.has(latin1(request.key)) || !(request.ignoreValue || request.ignoreLease));
    if (isAllowed && isSure && revision === undefined) {
      this.#violated('auth-narrowed', `${who} was not done`);
    }
  }

  /** Leases without keys, and the cluster's own revocations, need nobody who is up to date. */
  #isStale({ kind, request, identity: { username, revision } }: LoggedRequest): boolean {
    if (!this.#model.isEnabled || revision >= this.#model.revision) return false;
    if (kind !== 'leaseRevoke') return kind === 'put' || kind === 'deleteRange' || kind === 'txn';
    return this.#keysOf(request.ID).length > 0 && !this.#model.holds(username, 'root');
  }

  #keysOf(lease: bigint): Need[] {
    const keys = [...this.#rows].filter(([, held]) => lease !== 0n && held === lease);
    return keys.map(([key]) => ({ type: PermissionType.WRITE, key, rangeEnd: '' }));
  }

  #needsOf({ kind, request }: KeyRequest): Need[] {
    switch (kind) {
      case 'range':
        return [needOf(PermissionType.READ, request)];
      case 'put':
        return [
          ...writes({ key: request.key, rangeEnd: NO_END }, request.prevKv),
          ...this.#keysOf(request.lease),
        ];
      case 'deleteRange':
        return writes(request, request.prevKv);
      case 'txn': {
        const compares = request.compare.map((one) => needOf(PermissionType.READ, one));
        const parts = [...request.success, ...request.failure].map(partOf);
        return [...compares, ...parts.flatMap((part) => this.#needsOf(part))];
      }
      case 'leaseRevoke':
        return this.#keysOf(request.ID);
      default:
        return [];
    }
  }
}

const NO_END = new Uint8Array(0);

interface KeyBytes {
  readonly key: Uint8Array;
  readonly rangeEnd: Uint8Array;
}

function needOf(type: number, { key, rangeEnd }: KeyBytes): Need {
  return { type, key: latin1(key), rangeEnd: latin1(rangeEnd) };
}

function writes(range: KeyBytes, showsFormer: boolean): Need[] {
  const written = needOf(PermissionType.WRITE, range);
  return showsFormer ? [written, needOf(PermissionType.READ, range)] : [written];
}

function partOf({
  requestPut,
  requestDeleteRange,
  requestTxn,
  requestRange,
}: RequestOp): KeyRequest {
  if (requestPut !== undefined) return { kind: 'put', request: requestPut };
  if (requestDeleteRange !== undefined) return { kind: 'deleteRange', request: requestDeleteRange };
  if (requestTxn !== undefined) return { kind: 'txn', request: requestTxn };
  return { kind: 'range', request: requestRange as NonNullable<typeof requestRange> };
}
