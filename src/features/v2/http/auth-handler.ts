/** `/v2/auth`: users, roles and permissions of the v2 API. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { CodedError } from '../../../base/coded-error.ts';
import type { ClusterId } from '../../../base/ids.ts';
import { goJson, hexId } from '../../../member/cluster/member.ts';
import { sendText } from '../../../server/http/responses.ts';
import { AuthFault } from '../auth-fault.ts';
import { ROOT_NAME, type Role, type User } from '../auth-records.ts';
import type { TreeAuth } from '../tree-auth.ts';
import {
  parseJson,
  parseRole,
  parseUser,
  rolesJson,
  type UserRequest,
  userJson,
  usersJson,
} from './auth-body.ts';
import { changedRole, changedUser } from './auth-changes.ts';
import { readBody } from './body.ts';
import type { V2Callers } from './caller.ts';
import { containerFor, type ReportBug } from './contain.ts';
import { type BodyParts, sendBody } from './long-body.ts';
import { sendServerError, sendV2Json, sendV2Message } from './v2-responses.ts';

export interface AuthPorts {
  readonly clusterId: ClusterId;
  readonly auth: TreeAuth;
  readonly callers: V2Callers;
  readonly reportBug: ReportBug;
}

interface AuthResponse {
  readonly status: number;
  /** The body without its trailing newline; undefined for an empty body. */
  readonly json?: string;
  /** Instead of `json`, for a body that repeats roles, and so can be far longer than any request. */
  readonly parts?: BodyParts;
}

const OK: AuthResponse = { status: 200 };

export class AuthHandler {
  readonly #ports: AuthPorts;

  constructor(ports: AuthPorts) {
    this.#ports = ports;
  }

  /** `name`: what follows `/v2/auth/` in the path. */
  serve(request: IncomingMessage, response: ServerResponse, name: string): void {
    const [kind = '', item = '', ...rest] = name.replace(/\/$/, '').split('/');
    const isKnown = kind === 'users' || kind === 'roles' || name === 'enable';
    if (!isKnown) return sendText(response, 404, '404 page not found\n');
    const methods = name === 'enable' || item !== '' ? ['GET', 'PUT', 'DELETE'] : ['GET'];
    if (!methods.includes(request.method ?? '')) {
      response.setHeader('Allow', methods.join(','));
      return sendText(response, 405, 'Method Not Allowed\n');
    }
    response.setHeader('X-Etcd-Cluster-Id', hexId(this.#ports.clusterId));
    const contain = containerFor(response, this.#ports.reportBug);
    readBody(
      request,
      contain((body: string | undefined = '') => {
        const authRequest = { request, kind, item, body: Buffer.from(body, 'latin1').toString() };
        const result =
          rest.length > 0 ? rejectWith(400, 'Invalid path') : this.#execute(authRequest);
        return result.then(
          (found) => send(response, found),
          (error: unknown) => fail(response, error),
        );
      }),
    );
  }

  async #execute({ request, kind, item, body }: AuthRequest): Promise<AuthResponse> {
    const { auth, callers } = this.#ports;
    const { method } = request;
    if (kind === 'enable' && method === 'GET') {
      await auth.loaded();
      return { status: 200, json: `{"enabled":${auth.isEnabled}}` };
    }
    if (!(await callers.isRoot(request))) return rejectWith(401, 'Insufficient credentials');
    await auth.current();
    if (kind === 'enable') {
      await (method === 'PUT' ? auth.enable() : auth.disable());
      return OK;
    }
    if (item === '') return { status: 200, parts: this.#list(kind) };
    if (method === 'GET') return this.#get(kind, item);
    if (method === 'DELETE') return this.#remove(kind, item);
    return kind === 'users' ? this.#putUser(item, body) : this.#putRole(item, body);
  }

  #list(kind: string): BodyParts {
    const { auth } = this.#ports;
    return kind === 'roles' ? rolesJson(auth.roles) : usersJson(auth.users, byName(auth.roles));
  }

  #get(kind: string, name: string): AuthResponse {
    const { auth } = this.#ports;
    const roleOf = (role: string): Role => requireFound(auth.role(role), `Role ${role}`);
    if (kind === 'roles') return { status: 200, json: goJson(roleOf(name)) };
    const user = requireFound(auth.user(name), `User ${name}`);
    const roles = [...new Set(user.roles)].sort().map(roleOf);
    return { status: 200, parts: userJson(user, byName(roles)) };
  }

  async #remove(kind: string, name: string): Promise<AuthResponse> {
    const { auth } = this.#ports;
    if (kind === 'users') {
      if (auth.isEnabled && name === ROOT_NAME) {
        return rejectWith(403, 'auth: Cannot delete root user while auth is enabled.');
      }
      if (await auth.remove(`users/${name}`)) return OK;
      return rejectWith(404, `auth: User ${name} does not exist`);
    }
    rejectRootRole(name);
    if (await auth.remove(`roles/${name}`)) return OK;
    return rejectWith(404, `auth: Role ${name} doesn't exist.`);
  }

  async #putUser(name: string, body: string): Promise<AuthResponse> {
    const { auth } = this.#ports;
    const requested = parseUser(parseJson(body));
    if (requested === undefined) return rejectWith(400, 'Invalid JSON in request body.');
    if (requested.user !== name) {
      return rejectWith(400, 'User JSON name does not match the name in the URL');
    }
    const isGrant = requested.grant.length > 0 || requested.revoke.length > 0;
    if (isGrant && requested.roles.length > 0) {
      return rejectWith(400, 'User JSON contains both roles and grant/revoke');
    }
    const existing = auth.user(name);
    const isChange = isGrant || (existing !== undefined && requested.roles.length === 0);
    if (!isChange) return this.#addUser(requested);
    const password = requested.password === '' ? undefined : await auth.hash(requested.password);
    const user = changedUser(requireFound(existing, `User ${name}`), requested, password);
    await auth.replace(`users/${name}`, user);
    return { status: 200, json: goJson({ user: name, roles: user.roles }) };
  }

  async #addUser({ user: name, password, roles: requested }: UserRequest): Promise<AuthResponse> {
    const { auth } = this.#ports;
    if (password === '') {
      return rejectWith(400, `auth: Cannot create user ${name} with an empty password`);
    }
    const roles = requested.length === 0 ? null : [...requested].sort();
    const user: User = { user: name, password: await auth.hash(password), roles };
    if (!(await auth.create(`users/${name}`, user))) {
      return rejectWith(409, `auth: User ${name} already exists.`);
    }
    const json = goJson({ user: name, roles: auth.user(name)?.roles ?? roles });
    return { status: roles === null ? 201 : 200, json };
  }

  async #putRole(name: string, body: string): Promise<AuthResponse> {
    const { auth } = this.#ports;
    const requested = parseRole(parseJson(body));
    if (requested === undefined) return rejectWith(400, 'Invalid JSON in request body.');
    if (requested.role !== name) {
      return rejectWith(400, 'Role JSON name does not match the name in the URL');
    }
    rejectRootRole(name);
    const { permissions, grant, revoke } = requested;
    if (grant === undefined && revoke === undefined) {
      const role: Role = { role: name, permissions: { kv: permissions } };
      if (await auth.create(`roles/${name}`, role)) return { status: 201, json: goJson(role) };
      return rejectWith(409, `auth: Role ${name} already exists.`);
    }
    if (permissions.read !== null || permissions.write !== null) {
      return rejectWith(400, 'Role JSON contains both permissions and grant/revoke');
    }
    const role = changedRole(requireFound(auth.role(name), `Role ${name}`), requested);
    await auth.replace(`roles/${name}`, role);
    return { status: 200, json: goJson(role) };
  }
}

interface AuthRequest {
  readonly request: IncomingMessage;
  readonly kind: string;
  readonly item: string;
  readonly body: string;
}

function rejectWith(status: number, message: string): Promise<never> {
  return Promise.reject(new AuthFault(status, message));
}

function requireFound<T>(record: T | undefined, what: string): T {
  if (record !== undefined) return record;
  throw new AuthFault(404, `auth: ${what} does not exist.`);
}

function rejectRootRole(name: string): void {
  if (name !== ROOT_NAME) return;
  throw new AuthFault(403, 'auth: Cannot modify role root: is root role.');
}

function byName(roles: readonly Role[]): Map<string, Role> {
  return new Map(roles.map((one) => [one.role, one]));
}

function send(
  response: ServerResponse,
  { status, json, parts }: AuthResponse,
): Promise<void> | void {
  if (parts === undefined)
    return sendV2Json(response, status, json === undefined ? '' : `${json}\n`);
  response.setHeader('Content-Type', 'application/json');
  return sendBody(response, asLine(parts));
}

function* asLine(parts: BodyParts): BodyParts {
  yield* parts;
  yield '\n';
}

function fail(response: ServerResponse, error: unknown): void {
  if (error instanceof AuthFault) sendV2Message(response, error.status, error.message);
  else if (error instanceof CodedError) sendServerError(response, error);
  else throw error;
}
