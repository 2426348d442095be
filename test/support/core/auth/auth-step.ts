/** Commands on users and roles as members log them, in the words of the model. */
import { latin1 } from '../../../../src/base/bytes.ts';
import type { KeyRequest } from '../../../../src/member/apply/key-permissions.ts';
import type { AuthRoleRevokePermissionRequest, Permission } from '../../../../src/pb/index.ts';
import type { AuthStep, Range } from './auth-model.ts';

/** Undefined for a request that changes neither users nor roles. */
export function authStepOf({ kind, request }: KeyRequest): AuthStep | undefined {
  switch (kind) {
    case 'authEnable':
      return { do: 'enable' };
    case 'authDisable':
      return { do: 'disable' };
    case 'authUserAdd':
      return { do: 'addUser', user: request.name };
    case 'authUserDelete':
      return { do: 'deleteUser', user: request.name };
    case 'authUserChangePassword':
      return { do: 'changePassword', user: request.name };
    case 'authUserGrantRole':
      return { do: 'grant', user: request.user, role: request.role };
    case 'authUserRevokeRole':
      return { do: 'revoke', user: request.name, role: request.role };
    case 'authRoleAdd':
      return { do: 'addRole', role: request.name };
    case 'authRoleDelete':
      return { do: 'deleteRole', role: request.role };
    case 'authRoleGrantPermission': {
      const perm = request.perm as Permission;
      return { do: 'permit', role: request.name, permType: perm.permType, ...rangeOf(perm) };
    }
    case 'authRoleRevokePermission':
      return { do: 'forbid', role: request.role, ...rangeOf(request) };
    default:
      return undefined;
  }
}

function rangeOf({ key, rangeEnd }: AuthRoleRevokePermissionRequest | Permission): Range {
  return { key: latin1(key), rangeEnd: latin1(rangeEnd) };
}
