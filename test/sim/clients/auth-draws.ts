/** What users ask for in a run about auth: requests for keys, and root's commands on users and roles. */
import { fromLatin1 } from '../../../src/base/bytes.ts';
import type { KeyRequest } from '../../../src/member/apply/key-permissions.ts';
import {
  AuthDisableRequest,
  AuthEnableRequest,
  AuthRoleAddRequest,
  AuthRoleDeleteRequest,
  AuthRoleGrantPermissionRequest,
  AuthRoleRevokePermissionRequest,
  AuthUserAddRequest,
  AuthUserChangePasswordRequest,
  AuthUserDeleteRequest,
  AuthUserGrantRoleRequest,
  AuthUserRevokeRoleRequest,
  Compare,
  CompareResult,
  DeleteRangeRequest,
  LeaseGrantRequest,
  LeaseRevokeRequest,
  type MessageCodec,
  Permission,
  PutRequest,
  RangeRequest,
  RequestOp,
  TxnRequest,
} from '../../../src/pb/index.ts';
import type { WireCall } from '../network/client-connection.ts';
import type { SeededRandom } from '../seeded-random.ts';

/** A request, and how it is sent. */
export interface Asked extends WireCall {
  readonly asked: KeyRequest;
}

const ROOT = 'root';
/** After all other keys, since a range may have no end. */
const KEYS = ['~a', '~b', '~c', '~d'];
const ROLES = ['r', 's'];
export const USERS: readonly string[] = ['ann', 'bob'];

/** Before anything else: root, and a user who may do a part of all there is. */
export const BEGINNING: readonly Asked[] = [
  made('authUserAdd', 'Auth/UserAdd', AuthUserAddRequest, { name: 'root', password: 'root0' }),
  made('authUserGrantRole', 'Auth/UserGrantRole', AuthUserGrantRoleRequest, {
    user: 'root',
    role: 'root',
  }),
  made('authUserAdd', 'Auth/UserAdd', AuthUserAddRequest, { name: 'ann', password: 'ann0' }),
  made('authRoleAdd', 'Auth/RoleAdd', AuthRoleAddRequest, { name: 'r' }),
  made('authUserGrantRole', 'Auth/UserGrantRole', AuthUserGrantRoleRequest, {
    user: 'ann',
    role: 'r',
  }),
  made('authEnable', 'Auth/AuthEnable', AuthEnableRequest, {}),
];

export class AuthDraws {
  readonly #random: SeededRandom;

  constructor(random: SeededRandom) {
    this.#random = random;
  }

  /** One of the two that each user has in turn. */
  passwordOf(user: string): string {
    return `${user}${this.#random.below(2)}`;
  }

  /** Others than root seldom try to give commands. */
  request(user: string): Asked {
    return this.#random.chance(user === ROOT ? 600 : 30) ? this.#command() : this.#keys();
  }

  #command(): Asked {
    const random = this.#random;
    const role = random.pick(ROLES);
    const draw = random.below(20);
    if (draw < 5) return this.#permission(role);
    if (draw < 10) return this.#grant(role);
    if (draw < 14) return this.#user(random.pick(USERS));
    if (draw < 16) return made('authRoleAdd', 'Auth/RoleAdd', AuthRoleAddRequest, { name: role });
    if (draw < 17)
      return made('authRoleDelete', 'Auth/RoleDelete', AuthRoleDeleteRequest, { role });
    return draw < 18
      ? made('authDisable', 'Auth/AuthDisable', AuthDisableRequest, {})
      : made('authEnable', 'Auth/AuthEnable', AuthEnableRequest, {});
  }

  #user(name: string): Asked {
    const password = this.passwordOf(name);
    switch (this.#random.below(4)) {
      case 0:
        return made('authUserDelete', 'Auth/UserDelete', AuthUserDeleteRequest, { name });
      case 1: {
        const path = 'Auth/UserChangePassword';
        const isRoot = this.#random.chance(300);
        const fields = isRoot
          ? { name: ROOT, password: this.passwordOf(ROOT) }
          : { name, password };
        return made('authUserChangePassword', path, AuthUserChangePasswordRequest, fields);
      }
      default:
        return made('authUserAdd', 'Auth/UserAdd', AuthUserAddRequest, { name, password });
    }
  }

  #grant(role: string): Asked {
    const random = this.#random;
    const name = random.pick(USERS);
    if (random.chance(400)) {
      const path = 'Auth/UserRevokeRole';
      return made('authUserRevokeRole', path, AuthUserRevokeRoleRequest, { name, role });
    }
    const path = 'Auth/UserGrantRole';
    return made('authUserGrantRole', path, AuthUserGrantRoleRequest, { user: name, role });
  }

  #permission(name: string): Asked {
    const random = this.#random;
    if (random.chance(300)) {
      const path = 'Auth/RoleRevokePermission';
      const request = { role: name, ...this.#range() };
      return made('authRoleRevokePermission', path, AuthRoleRevokePermissionRequest, request);
    }
    const perm = Permission.create({ permType: random.below(3), ...this.#range() });
    return made(
      'authRoleGrantPermission',
      'Auth/RoleGrantPermission',
      AuthRoleGrantPermissionRequest,
      { name, perm },
    );
  }

  #keys(): Asked {
    const random = this.#random;
    const lease = this.#lease();
    switch (random.below(12)) {
      case 0:
        return made('leaseGrant', 'Lease/LeaseGrant', LeaseGrantRequest, { ID: lease, TTL: 5 });
      case 1:
        return made('leaseRevoke', 'Lease/LeaseRevoke', LeaseRevokeRequest, { ID: lease });
      case 2:
        return made('deleteRange', 'KV/DeleteRange', DeleteRangeRequest, this.#deletion());
      case 3:
      case 4:
        return made('txn', 'KV/Txn', TxnRequest, this.#txn());
      case 5:
        return made('txn', 'KV/Txn', TxnRequest, this.#readTxn());
      case 6:
      case 7:
        return made('range', 'KV/Range', RangeRequest, {
          ...this.#range(),
          serializable: random.chance(300),
        });
      default:
        return made('put', 'KV/Put', PutRequest, this.#put());
    }
  }

  #lease(): bigint {
    return BigInt(1_000_000 + this.#random.below(3));
  }

  #range(): { key: Uint8Array; rangeEnd: Uint8Array } {
    const random = this.#random;
    const at = random.below(KEYS.length);
    const end = random.pick(['', '', '\0', ...KEYS.slice(at + 1)]);
    return { key: fromLatin1(KEYS[at] ?? ''), rangeEnd: fromLatin1(end) };
  }

  #put(): PutRequest {
    const random = this.#random;
    const lease = random.chance(200) ? this.#lease() : 0n;
    const key = fromLatin1(random.pick(KEYS));
    return PutRequest.create({ key, lease, prevKv: random.chance(300) });
  }

  #deletion(): DeleteRangeRequest {
    return DeleteRangeRequest.create({ ...this.#range(), prevKv: this.#random.chance(300) });
  }

  /** Its permissions are checked by the member that serves it, and not during apply. */
  #readTxn(): TxnRequest {
    const read = (): RequestOp =>
      RequestOp.create({ requestRange: RangeRequest.create(this.#range()) });
    return { ...this.#txn(), success: [read()], failure: this.#random.chance(500) ? [read()] : [] };
  }

  /** Of which one branch is taken, and both are looked at. */
  #txn(): TxnRequest {
    const compare = Compare.create({ ...this.#range(), result: CompareResult.GREATER, version: 0 });
    const put = (): RequestOp => RequestOp.create({ requestPut: this.#put() });
    const deletion = RequestOp.create({ requestDeleteRange: this.#deletion() });
    const inner = RequestOp.create({ requestTxn: TxnRequest.create({ failure: [put()] }) });
    return TxnRequest.create({
      compare: this.#random.chance(500) ? [compare] : [],
      success: [put()],
      failure: [this.#random.pick([deletion, inner])],
    });
  }
}

function made<Request>(
  kind: KeyRequest['kind'],
  method: string,
  codec: MessageCodec<Request>,
  fields: Partial<Request>,
): Asked {
  const request = codec.create(fields);
  const asked = { kind, request } as unknown as KeyRequest;
  return { asked, path: `/etcdserverpb.${method}`, bytes: codec.encode(request) };
}
