/** Users, roles and rights as plain lists, searched at each question: to compare the auth store with. */
import { authText } from './auth-text.ts';

export interface Range {
  readonly key: string;
  /** As in requests: empty for the single key, a zero byte for no end. */
  readonly rangeEnd: string;
}

/** A command on users or roles; nothing is said of who gives it. */
export type AuthStep =
  | { readonly do: 'addUser' | 'deleteUser' | 'changePassword'; readonly user: string }
  | { readonly do: 'addRole' | 'deleteRole'; readonly role: string }
  | { readonly do: 'grant' | 'revoke'; readonly user: string; readonly role: string }
  | ({ readonly do: 'permit'; readonly role: string; readonly permType: number } & Range)
  | ({ readonly do: 'forbid'; readonly role: string } & Range)
  | { readonly do: 'enable' | 'disable' };

export interface ModelPermission extends Range {
  readonly role: string;
  permType: number;
}

/** What became of a step: whether it was carried out, and whether that makes a new revision. */
export type StepResult = 'refused' | 'unchanged' | 'changed';

/** What exists and who holds what. */
export class AuthModel {
  isEnabled = false;
  revision = 1;
  readonly users: string[] = [];
  readonly roles: string[] = [];
  #grants: { user: string; role: string }[] = [];
  #permissions: ModelPermission[] = [];

  perform(one: AuthStep): StepResult {
    const result = this.#perform(one);
    if (result === 'changed') this.revision += 1;
    return result;
  }

  #perform(one: AuthStep): StepResult {
    switch (one.do) {
      case 'addUser':
      case 'addRole':
        return this.#add(one.do === 'addUser' ? this.users : this.roles, nameIn(one));
      case 'deleteUser':
      case 'deleteRole':
        return this.#delete(one.do === 'deleteUser' ? this.users : this.roles, nameIn(one));
      case 'grant':
      case 'revoke':
        return this.#change(one);
      case 'permit':
        return this.#permit(one);
      case 'forbid':
        return this.#forbid(one);
      case 'enable':
        return this.#enable();
      case 'disable':
        return this.#disable();
      case 'changePassword':
        return this.users.includes(one.user) ? 'changed' : 'refused';
    }
  }

  #enable(): StepResult {
    if (!this.isEnabled && !this.holds('root', 'root')) return 'refused';
    this.isEnabled = true;
    return 'unchanged';
  }

  #disable(): StepResult {
    const wasEnabled = this.isEnabled;
    this.isEnabled = false;
    return wasEnabled ? 'changed' : 'unchanged';
  }

  #add(names: string[], name: string): StepResult {
    if (names.includes(name)) return 'refused';
    names.push(name);
    return 'changed';
  }

  #delete(names: string[], name: string): StepResult {
    const isKept = this.isEnabled && name === 'root';
    const at = names.indexOf(name);
    if (isKept || at < 0) return 'refused';
    names.splice(at, 1);
    const field = names === this.users ? 'user' : 'role';
    this.#grants = this.#grants.filter((grant) => grant[field] !== name);
    if (names === this.roles) {
      this.#permissions = this.#permissions.filter((other) => other.role !== name);
    }
    return 'changed';
  }

  #forbid(one: AuthStep & { do: 'forbid' }): StepResult {
    const rest = this.#permissions.filter((other) => !isSame(other, one));
    if (rest.length === this.#permissions.length) return 'refused';
    this.#permissions = rest;
    return 'changed';
  }

  #change({ do: what, user: name, role: held }: AuthStep & { do: 'grant' | 'revoke' }): StepResult {
    const isHeld = this.holds(name, held);
    if (what === 'grant') {
      const isKnown = this.users.includes(name) && (held === 'root' || this.roles.includes(held));
      if (!isKnown) return 'refused';
      if (isHeld) return 'unchanged';
      this.#grants.push({ user: name, role: held });
      return 'changed';
    }
    if (!isHeld || (this.isEnabled && name === 'root' && held === 'root')) return 'refused';
    this.#grants = this.#grants.filter((grant) => grant.user !== name || grant.role !== held);
    return 'changed';
  }

  #permit(one: AuthStep & { do: 'permit' }): StepResult {
    const isRange = one.rangeEnd === '' || one.rangeEnd === '\0' || one.key < one.rangeEnd;
    if (!isRange || !this.roles.includes(one.role)) return 'refused';
    // In the order in which they came, which for those of one key is that of the rows.
    const first = this.#permissions.find(({ role: r, key: k }) => r === one.role && k === one.key);
    if (first !== undefined && isSame(first, one)) first.permType = one.permType;
    else this.#permissions.push({ ...one });
    return 'changed';
  }

  /** As JSON; see `authTextOf`. */
  get text(): string {
    return authText({
      isEnabled: this.isEnabled,
      revision: this.revision,
      users: this.users.map((user) => [
        user,
        this.#grants.filter((one) => one.user === user).map(({ role }) => role),
      ]),
      roles: this.roles.map((role) => [role, this.permissions(role)]),
    });
  }

  holds(name: string, held: string): boolean {
    return this.#grants.some((grant) => grant.user === name && grant.role === held);
  }

  permissions(held: string): ModelPermission[] {
    return this.#permissions.filter((one) => one.role === held);
  }

  /**
   * Whether the user may read (0) or write (1) all keys of a range. Where there are some it may not,
   * the first of them is the first of the range, or stands behind a permission.
   */
  mayAll(name: string, range: Range, type: number): boolean {
    const ends = this.#permissions.map(endOf);
    return [range.key, ...ends.filter((end) => isIn(end, range))].every((key) =>
      this.may(name, key, type),
    );
  }

  /** Whether the user may read (0) or write (1) the key. */
  may(name: string, asked: string, type: number): boolean {
    if (!this.isEnabled) return true;
    if (this.holds(name, 'root')) return true;
    return this.#permissions.some(
      (one) =>
        this.holds(name, one.role) &&
        (one.permType === 2 || one.permType === type) &&
        isIn(asked, one),
    );
  }
}

function nameIn(one: { user: string } | { role: string }): string {
  return 'user' in one ? one.user : one.role;
}

function isIn(asked: string, { key, rangeEnd }: Range): boolean {
  if (rangeEnd === '') return asked === key;
  return asked >= key && (rangeEnd === '\0' || asked < rangeEnd);
}

/** The first key behind the range; of one without end, its first. */
function endOf({ key, rangeEnd }: Range): string {
  if (rangeEnd === '\0') return key;
  return rangeEnd === '' ? `${key}\0` : rangeEnd;
}

function isSame(a: Range & { role: string }, b: Range & { role: string }): boolean {
  return a.role === b.role && a.key === b.key && a.rangeEnd === b.rangeEnd;
}
