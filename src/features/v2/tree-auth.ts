/** v2 users, roles and permissions. Independent of v3 auth, and stored in the tree under `/2`. */
import { CodedError } from '../../base/coded-error.ts';
import type { Passwords } from '../../member/authn/passwords.ts';
import type { Caller } from '../../mvcc/index.ts';
import {
  AUTH_DIRECTORY as DIRECTORY,
  AUTH_ENABLED_PATH as ENABLED,
  TreeError,
  type WriteRequest,
} from '../../v2/index.ts';
import { AuthFault } from './auth-fault.ts';
import {
  fullRole,
  GUEST_NAME,
  parseRecord,
  ROLES,
  ROOT_NAME,
  type Role,
  recordText,
  USERS,
  type User,
} from './auth-records.ts';
import type { SharedTree, WriteOutcome } from './replicated-tree.ts';

export interface TreeAuthPorts {
  readonly tree: SharedTree;
  readonly passwords: Passwords;
}

export class TreeAuth {
  readonly #ports: TreeAuthPorts;

  constructor(ports: TreeAuthPorts) {
    this.#ports = ports;
  }

  /** Also true while the replica cannot be trusted to say. */
  get isEnabled(): boolean {
    return this.#ports.tree.problem !== undefined || this.#value(ENABLED) === 'true';
  }

  get users(): User[] {
    const names = this.#ports.tree.replica.namesIn(USERS).sort();
    return names.flatMap((name) => this.user(name) ?? []);
  }

  get roles(): Role[] {
    const names = new Set([...this.#ports.tree.replica.namesIn(ROLES), ROOT_NAME]);
    return [...names].sort().flatMap((name) => this.role(name) ?? []);
  }

  /** Looks up a user. The user `root` always has the role `root`, even if its record omits it. */
  user(name: string): User | undefined {
    const value = this.#record(USERS, name);
    const user = value === undefined ? undefined : parseRecord<User>(value);
    if (user === undefined || name !== ROOT_NAME) return user;
    return { ...user, roles: [...new Set([...(user.roles ?? []), ROOT_NAME])] };
  }

  role(name: string): Role | undefined {
    if (name === ROOT_NAME) return fullRole(ROOT_NAME);
    const value = this.#record(ROLES, name);
    return value === undefined ? undefined : parseRecord<Role>(value);
  }

  /** Resolves once the replica has loaded. Before that, auth appears to be disabled. */
  loaded(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#ports.tree.whenReady(resolve, reject);
    });
  }

  /** Resolves once the local replica has every change committed before this call. */
  current(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#ports.tree.whenCurrent(resolve, reject);
    });
  }

  /** Enables v2 auth. The root user must exist. Creates a missing guest role with full access. */
  async enable(): Promise<void> {
    if (this.isEnabled) throw new AuthFault(409, 'auth: already enabled');
    if (this.user(ROOT_NAME) === undefined) {
      throw new AuthFault(409, 'auth: No root user available, please create one');
    }
    if (this.role(GUEST_NAME) === undefined) {
      await this.create(`roles/${GUEST_NAME}`, fullRole(GUEST_NAME));
    }
    await this.#write(setRequest(ENABLED, 'true', undefined));
  }

  async disable(): Promise<void> {
    if (!this.isEnabled) throw new AuthFault(409, 'auth: already disabled');
    await this.#write(setRequest(ENABLED, 'false', undefined));
  }

  /** Stores a new user or role. Returns false if it already exists. */
  async create(name: `${'users' | 'roles'}/${string}`, record: User | Role): Promise<boolean> {
    const directories = [DIRECTORY, USERS, ROLES].map((path) =>
      this.#write({ ...setRequest(path, '', false), isDirectory: true }),
    );
    const setup = [...directories, this.#write(setRequest(ENABLED, 'false', false))];
    const outcome = this.#write(setRequest(`${DIRECTORY}/${name}`, recordText(record), false));
    await Promise.all([...setup, outcome]);
    return !((await outcome) instanceof TreeError);
  }

  /** Overwrites an existing user or role. */
  async replace(name: `${'users' | 'roles'}/${string}`, record: User | Role): Promise<void> {
    await this.#write(setRequest(`${DIRECTORY}/${name}`, recordText(record), true));
  }

  /** Returns false if the user or role does not exist. */
  async remove(name: `${'users' | 'roles'}/${string}`): Promise<boolean> {
    const path = `${DIRECTORY}/${name}`;
    const conditions = { prevValue: '', prevIndex: 0 };
    const flags = { isDirectory: false, isRecursive: false };
    return !(
      (await this.#write({ kind: 'delete', path, ...flags, ...conditions })) instanceof TreeError
    );
  }

  /** The bcrypt hash of a password, as text. */
  async hash(password: string): Promise<string> {
    return atob(await this.#ports.passwords.hash(password));
  }

  /** Returns the user if the password matches. */
  async login(name: string, password: string, caller: Caller): Promise<User | undefined> {
    const user = this.user(name);
    const hash = user === undefined ? undefined : Uint8Array.from(user.password, codeOf);
    return (await this.#ports.passwords.check({ name, password, hash }, caller)) ? user : undefined;
  }

  /** A name with a slash would lead to a node that `checkAuthNode` has not seen as a record. */
  #record(directory: string, name: string): string | undefined {
    return name.includes('/') ? undefined : this.#value(`${directory}/${name}`);
  }

  #value(path: string): string | undefined {
    return this.#ports.tree.replica.find(path)?.value;
  }

  /** Rejects if the proposal fails. A TreeError is returned as an outcome instead. */
  #write(request: WriteRequest): Promise<WriteOutcome> {
    return new Promise((resolve, reject) => {
      this.#ports.tree.write(request, (outcome) => {
        const isFailure = outcome instanceof CodedError && !(outcome instanceof TreeError);
        if (isFailure) reject(outcome);
        else resolve(outcome);
      });
    });
  }
}

function codeOf(character: string): number {
  return character.charCodeAt(0);
}

function setRequest(
  path: string,
  value: string,
  prevExist: boolean | undefined,
): WriteRequest & { kind: 'set' } {
  const conditions = { prevValue: '', prevIndex: 0, prevExist };
  const node = { isDirectory: false, expiresNs: 0n, isRefresh: false };
  return { kind: 'set', path, value, ...node, ...conditions };
}
