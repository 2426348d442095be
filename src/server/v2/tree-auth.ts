/**
 * Users, roles and rights of the v2 API. They have nothing to do with those of the current
 * one, and are stored in the tree beside the keys.
 */
import { CodedError } from '../../base/coded-error.ts';
import type { Caller } from '../../mvcc/index.ts';
import { TreeError, type WriteRequest } from '../../v2/index.ts';
import type { Passwords } from '../authn/passwords.ts';
import { AuthFault } from './auth-fault.ts';
import {
  fullRole,
  GUEST_NAME,
  parseRecord,
  ROOT_NAME,
  type Role,
  recordText,
  type User,
} from './auth-records.ts';
import type { SharedTree, WriteOutcome } from './replicated-tree.ts';

const DIRECTORY = '/2';
const USERS = `${DIRECTORY}/users`;
const ROLES = `${DIRECTORY}/roles`;
const ENABLED = `${DIRECTORY}/enabled`;

export interface TreeAuthPorts {
  readonly tree: SharedTree;
  readonly passwords: Passwords;
}

export class TreeAuth {
  readonly #ports: TreeAuthPorts;

  constructor(ports: TreeAuthPorts) {
    this.#ports = ports;
  }

  get isEnabled(): boolean {
    return this.#value(ENABLED) === 'true';
  }

  get users(): User[] {
    const names = [...this.#ports.tree.replica.namesIn(USERS)].sort();
    return names.flatMap((name) => this.user(name) ?? []);
  }

  get roles(): Role[] {
    const names = new Set([...this.#ports.tree.replica.namesIn(ROLES), ROOT_NAME]);
    return [...names].sort().flatMap((name) => this.role(name) ?? []);
  }

  /** The user root has the role root, whatever is stored. */
  user(name: string): User | undefined {
    const value = this.#value(`${USERS}/${name}`);
    const user = value === undefined ? undefined : parseRecord<User>(value);
    if (user === undefined || name !== ROOT_NAME) return user;
    return { ...user, roles: [...new Set([...(user.roles ?? []), ROOT_NAME])] };
  }

  role(name: string): Role | undefined {
    if (name === ROOT_NAME) return fullRole(ROOT_NAME);
    const value = this.#value(`${ROLES}/${name}`);
    return value === undefined ? undefined : parseRecord<Role>(value);
  }

  /** Resolves when this member knows all that was changed before now. */
  current(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#ports.tree.whenCurrent(resolve, reject);
    });
  }

  /** Needs a user root. Makes the role guest, which may do everything until somebody limits it. */
  async enable(): Promise<void> {
    if (this.isEnabled) throw new AuthFault(409, 'auth: already enabled');
    if (this.user(ROOT_NAME) === undefined) {
      throw new AuthFault(409, 'auth: No root user available, please create one');
    }
    if (this.role(GUEST_NAME) === undefined) {
      await this.create(`roles/${GUEST_NAME}`, fullRole(GUEST_NAME));
    }
    await this.#write(setting(ENABLED, 'true', undefined));
  }

  async disable(): Promise<void> {
    if (!this.isEnabled) throw new AuthFault(409, 'auth: already disabled');
    await this.#write(setting(ENABLED, 'false', undefined));
  }

  /** Stores a new user or role; false when there is one of that name. */
  async create(name: `${'users' | 'roles'}/${string}`, record: User | Role): Promise<boolean> {
    const directories = [DIRECTORY, USERS, ROLES].map((path) =>
      this.#write({ ...setting(path, '', false), isDirectory: true }),
    );
    const made = [...directories, this.#write(setting(ENABLED, 'false', false))];
    const outcome = this.#write(setting(`${DIRECTORY}/${name}`, recordText(record), false));
    await Promise.all(made);
    return !((await outcome) instanceof TreeError);
  }

  /** Stores a user or role in the place of the one of that name. */
  async replace(name: `${'users' | 'roles'}/${string}`, record: User | Role): Promise<void> {
    await this.#write(setting(`${DIRECTORY}/${name}`, recordText(record), true));
  }

  /** False when there is none of that name. */
  async remove(name: `${'users' | 'roles'}/${string}`): Promise<boolean> {
    const path = `${DIRECTORY}/${name}`;
    const conditions = { prevValue: '', prevIndex: 0 };
    const how = { isDirectory: false, isRecursive: false };
    return !(
      (await this.#write({ kind: 'delete', path, ...how, ...conditions })) instanceof TreeError
    );
  }

  /** The bcrypt hash of a password, as text. */
  async hash(password: string): Promise<string> {
    return atob(await this.#ports.passwords.hash(password));
  }

  /** The user, if the password is right. */
  async login(name: string, password: string, caller: Caller): Promise<User | undefined> {
    const user = this.user(name);
    const hash = user === undefined ? undefined : Uint8Array.from(user.password, codeOf);
    return (await this.#ports.passwords.check({ name, password, hash }, caller)) ? user : undefined;
  }

  #value(path: string): string | undefined {
    return this.#ports.tree.replica.find(path)?.value;
  }

  /** Rejects when the cluster does not take the write; refusals of the tree are outcomes. */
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

function setting(
  path: string,
  value: string,
  prevExist: boolean | undefined,
): WriteRequest & { kind: 'set' } {
  const conditions = { prevValue: '', prevIndex: 0, prevExist };
  const node = { isDirectory: false, expiresNs: 0n, isRefresh: false };
  return { kind: 'set', path, value, ...node, ...conditions };
}
