/** `/v2/auth`: users, roles and rights of the v2 API. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { CodedError } from '../../../base/coded-error.ts';
import type { ClusterId } from '../../../base/ids.ts';
import { goJson, hexId } from '../../cluster/member.ts';
import { AuthFault } from '../../v2/auth-fault.ts';
import { ROOT_NAME, type Role, type User } from '../../v2/auth-records.ts';
import type { TreeAuth } from '../../v2/tree-auth.ts';
import { sendText } from '../answers.ts';
import { parseJson, parseRole, parseUser, type UserRequest, userJson } from './auth-body.ts';
import { changedRole, changedUser } from './auth-changes.ts';
import { readBody } from './body.ts';
import type { V2Callers } from './caller.ts';
import { answerJson, answerMessage } from './v2-answers.ts';

export interface AuthPorts {
  readonly clusterId: ClusterId;
  readonly auth: TreeAuth;
  readonly callers: V2Callers;
}

interface Answer {
  readonly status: number;
  /** Without its line end; undefined for an empty answer. */
  readonly json?: string;
}

const OK: Answer = { status: 200 };

export class AuthHandler {
  readonly #ports: AuthPorts;

  constructor(ports: AuthPorts) {
    this.#ports = ports;
  }

  /** `name`: what follows `/v2/auth/` in the path. */
  answer(request: IncomingMessage, response: ServerResponse, name: string): void {
    const [kind = '', item = '', ...rest] = name.replace(/\/$/, '').split('/');
    const isKnown = kind === 'users' || kind === 'roles' || name === 'enable';
    if (!isKnown) return sendText(response, 404, '404 page not found\n');
    const methods = name === 'enable' || item !== '' ? ['GET', 'PUT', 'DELETE'] : ['GET'];
    if (!methods.includes(request.method ?? '')) {
      response.setHeader('Allow', methods.join(','));
      return sendText(response, 405, 'Method Not Allowed\n');
    }
    response.setHeader('X-Etcd-Cluster-Id', hexId(this.#ports.clusterId));
    readBody(request, (body = '') => {
      const asked = { request, kind, item, body: Buffer.from(body, 'latin1').toString() };
      const answered = rest.length > 0 ? refused(400, 'Invalid path') : this.#answer(asked);
      answered
        .then(({ status, json }) =>
          answerJson(response, status, json === undefined ? '' : `${json}\n`),
        )
        .catch((error: unknown) => fail(response, error));
    });
  }

  async #answer({ request, kind, item, body }: Asked): Promise<Answer> {
    const { auth, callers } = this.#ports;
    const { method } = request;
    if (kind === 'enable' && method === 'GET')
      return { status: 200, json: `{"enabled":${auth.isEnabled}}` };
    if (!(await callers.isRoot(request))) return refused(401, 'Insufficient credentials');
    await auth.current();
    if (kind === 'enable') {
      await (method === 'PUT' ? auth.enable() : auth.disable());
      return OK;
    }
    if (item === '') return { status: 200, json: this.#list(kind) };
    if (method === 'GET') return { status: 200, json: this.#get(kind, item) };
    if (method === 'DELETE') return this.#remove(kind, item);
    return kind === 'users' ? this.#putUser(item, body) : this.#putRole(item, body);
  }

  #list(kind: string): string {
    const { auth } = this.#ports;
    if (kind === 'roles') return goJson({ roles: auth.roles });
    const users = auth.users.map((user) => userJson(user, this.#rolesOf(user).known));
    return `{"users":${users.length === 0 ? 'null' : `[${users.join(',')}]`}}`;
  }

  #get(kind: string, name: string): string {
    const { auth } = this.#ports;
    if (kind === 'roles') return goJson(found(auth.role(name), `Role ${name}`));
    const user = found(auth.user(name), `User ${name}`);
    const { known, missing } = this.#rolesOf(user);
    if (missing !== undefined) found(undefined, `Role ${missing}`);
    return userJson(user, known);
  }

  #rolesOf({ roles }: User): { known: Role[]; missing: string | undefined } {
    const { auth } = this.#ports;
    const names = [...(roles ?? [])].sort();
    const known = names.flatMap((name) => auth.role(name) ?? []);
    return { known, missing: names.find((name) => auth.role(name) === undefined) };
  }

  async #remove(kind: string, name: string): Promise<Answer> {
    const { auth } = this.#ports;
    if (kind === 'users') {
      if (auth.isEnabled && name === ROOT_NAME) {
        return refused(403, 'auth: Cannot delete root user while auth is enabled.');
      }
      if (await auth.remove(`users/${name}`)) return OK;
      return refused(404, `auth: User ${name} does not exist`);
    }
    refuseRootRole(name);
    if (await auth.remove(`roles/${name}`)) return OK;
    return refused(404, `auth: Role ${name} doesn't exist.`);
  }

  async #putUser(name: string, body: string): Promise<Answer> {
    const { auth } = this.#ports;
    const wanted = parseUser(parseJson(body));
    if (wanted === undefined) return refused(400, 'Invalid JSON in request body.');
    if (wanted.user !== name) {
      return refused(400, 'User JSON name does not match the name in the URL');
    }
    const isGrant = wanted.grant.length > 0 || wanted.revoke.length > 0;
    if (isGrant && wanted.roles.length > 0) {
      return refused(400, 'User JSON contains both roles and grant/revoke');
    }
    const former = auth.user(name);
    const isChange = isGrant || (former !== undefined && wanted.roles.length === 0);
    if (!isChange) return this.#addUser(wanted);
    const password = wanted.password === '' ? undefined : await auth.hash(wanted.password);
    const user = changedUser(found(former, `User ${name}`), wanted, password);
    await auth.replace(`users/${name}`, user);
    return { status: 200, json: goJson({ user: name, roles: user.roles }) };
  }

  async #addUser({ user: name, password, roles: wanted }: UserRequest): Promise<Answer> {
    const { auth } = this.#ports;
    if (password === '') {
      return refused(400, `auth: Cannot create user ${name} with an empty password`);
    }
    const roles = wanted.length === 0 ? null : [...wanted].sort();
    const user: User = { user: name, password: await auth.hash(password), roles };
    if (!(await auth.create(`users/${name}`, user))) {
      return refused(409, `auth: User ${name} already exists.`);
    }
    const json = goJson({ user: name, roles: auth.user(name)?.roles ?? roles });
    return { status: roles === null ? 201 : 200, json };
  }

  async #putRole(name: string, body: string): Promise<Answer> {
    const { auth } = this.#ports;
    const wanted = parseRole(parseJson(body));
    if (wanted === undefined) return refused(400, 'Invalid JSON in request body.');
    if (wanted.role !== name) {
      return refused(400, 'Role JSON name does not match the name in the URL');
    }
    refuseRootRole(name);
    const { permissions, grant, revoke } = wanted;
    if (grant === undefined && revoke === undefined) {
      const role: Role = { role: name, permissions: { kv: permissions } };
      if (await auth.create(`roles/${name}`, role)) return { status: 201, json: goJson(role) };
      return refused(409, `auth: Role ${name} already exists.`);
    }
    if (permissions.read !== null || permissions.write !== null) {
      return refused(400, 'Role JSON contains both permissions and grant/revoke');
    }
    const role = changedRole(found(auth.role(name), `Role ${name}`), wanted);
    await auth.replace(`roles/${name}`, role);
    return { status: 200, json: goJson(role) };
  }
}

interface Asked {
  readonly request: IncomingMessage;
  readonly kind: string;
  readonly item: string;
  readonly body: string;
}

function refused(status: number, message: string): Promise<never> {
  return Promise.reject(new AuthFault(status, message));
}

function found<T>(record: T | undefined, what: string): T {
  if (record !== undefined) return record;
  throw new AuthFault(404, `auth: ${what} does not exist.`);
}

function refuseRootRole(name: string): void {
  if (name !== ROOT_NAME) return;
  throw new AuthFault(403, 'auth: Cannot modify role root: is root role.');
}

function fail(response: ServerResponse, error: unknown): void {
  if (error instanceof AuthFault) answerMessage(response, error.status, error.message);
  else if (error instanceof CodedError) answerMessage(response, 500, 'Internal Server Error');
  else throw error;
}
