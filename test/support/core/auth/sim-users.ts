import assert from 'node:assert/strict';
import { utf8Bytes } from '../../../../src/base/utf8.ts';
import {
  AuthEnableRequest,
  AuthenticateRequest,
  AuthenticateResponse,
  AuthRoleAddRequest,
  AuthRoleGrantPermissionRequest,
  AuthUserAddRequest,
  AuthUserGrantRoleRequest,
  type MessageCodec,
  Permission,
  PermissionType,
} from '../../../../src/pb/index.ts';
import { SimMember } from '../../../sim/sim-member.ts';
import type { FakeUnaryCall } from '../../server/fake-calls.ts';
import { put } from '../../server/requests.ts';

const API = '/etcdserverpb.';

/** A member as its clients see it, each by a name of its own. */
export class SimUsers {
  readonly sim = new SimMember(1);
  readonly #tokens = new Map<string, string>();

  /** Calls in the name of a user from here on; of nobody without one. */
  as(user?: string): this {
    const token = user === undefined ? undefined : this.#tokens.get(user);
    this.sim.headers = token === undefined ? {} : { token };
    return this;
  }

  call<Request>(
    method: string,
    codec: MessageCodec<Request>,
    fields: Partial<Request> = {},
  ): FakeUnaryCall {
    return this.sim.unary(API + method, codec, codec.create(fields));
  }

  /** The text that a call ends with; `OK` when it is answered. */
  async told(call: FakeUnaryCall): Promise<string> {
    await this.sim.until(() => call.isOver);
    return call.failure?.message.replace('etcdserver: ', '') ?? 'OK';
  }

  async send<Request>(
    method: string,
    codec: MessageCodec<Request>,
    fields: Partial<Request> = {},
  ): Promise<string> {
    return this.told(this.call(method, codec, fields));
  }

  async login(user: string, password = user): Promise<string> {
    const call = this.call('Auth/Authenticate', AuthenticateRequest, { name: user, password });
    const told = await this.told(call);
    if (call.response !== undefined) {
      this.#tokens.set(user, AuthenticateResponse.decode(call.response).token);
    }
    return told;
  }

  token(user: string): string {
    return this.#tokens.get(user) ?? '';
  }
}

/** Users root and u, who reads and writes what begins with u, are logged in; keys u and x are there. */
export async function usersMember(): Promise<SimUsers> {
  const made = new SimUsers();
  await made.sim.start();
  for (const name of ['root', 'u']) {
    await made.send('Auth/UserAdd', AuthUserAddRequest, { name, password: name });
  }
  await made.send('Auth/RoleAdd', AuthRoleAddRequest, { name: 'r' });
  const perm = Permission.create({
    permType: PermissionType.READWRITE,
    key: utf8Bytes('u'),
    rangeEnd: utf8Bytes('v'),
  });
  await made.send('Auth/RoleGrantPermission', AuthRoleGrantPermissionRequest, { name: 'r', perm });
  await made.send('Auth/UserGrantRole', AuthUserGrantRoleRequest, { user: 'u', role: 'r' });
  await made.send('Auth/UserGrantRole', AuthUserGrantRoleRequest, { user: 'root', role: 'root' });
  for (const key of ['u', 'x']) await made.told(put(made.sim, key, '1'));
  assert.equal(await made.send('Auth/AuthEnable', AuthEnableRequest), 'OK');
  for (const name of ['root', 'u']) assert.equal(await made.login(name), 'OK');
  return made;
}
