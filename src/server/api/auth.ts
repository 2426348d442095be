/** The Auth service: logins, and commands about users and roles. All of them go through the log. */
import type { Identity } from '../../auth/index.ts';
import type { Random } from '../../base/ports/random.ts';
import { utf8Bytes } from '../../base/utf8.ts';
import { KEY_BYTES_MAX } from '../../bbolt/index.ts';
import { RpcError, type UnaryCall } from '../../grpc/index.ts';
import {
  AuthDisableRequest,
  AuthDisableResponse,
  AuthEnableRequest,
  AuthEnableResponse,
  AuthenticateRequest,
  AuthenticateResponse,
  AuthRoleAddRequest,
  AuthRoleAddResponse,
  AuthRoleDeleteRequest,
  AuthRoleDeleteResponse,
  AuthRoleGetRequest,
  AuthRoleGetResponse,
  AuthRoleGrantPermissionRequest,
  AuthRoleGrantPermissionResponse,
  AuthRoleListRequest,
  AuthRoleListResponse,
  AuthRoleRevokePermissionRequest,
  AuthRoleRevokePermissionResponse,
  AuthStatusRequest,
  AuthStatusResponse,
  AuthUserAddRequest,
  AuthUserAddResponse,
  AuthUserChangePasswordRequest,
  AuthUserChangePasswordResponse,
  AuthUserDeleteRequest,
  AuthUserDeleteResponse,
  AuthUserGetRequest,
  AuthUserGetResponse,
  AuthUserGrantRoleRequest,
  AuthUserGrantRoleResponse,
  AuthUserListRequest,
  AuthUserListResponse,
  AuthUserRevokeRoleRequest,
  AuthUserRevokeRoleResponse,
  type MessageCodec,
} from '../../pb/index.ts';
import type { AuthRequestOf, AuthResponseOf, RequestOf } from '../apply/requests.ts';
import { PASSWORD_BYTES_MAX, type Passwords } from '../authn/passwords.ts';
import type { SignedTokens } from '../authn/signed-tokens.ts';
import { completeHeader, type MemberView } from '../member/member-view.ts';
import type { Callers } from './callers.ts';
import { answer, type ServiceEntry, unary } from './decoded-request.ts';
import { Login } from './login.ts';
import { unexpectedFailure } from './rpc-errors.ts';

export interface AuthServicePorts {
  readonly callers: Callers;
  readonly passwords: Passwords;
  readonly random: Random;
  readonly signedTokens: SignedTokens | undefined;
}

const NAME_TOO_LONG = new RpcError(
  'InvalidArgument',
  `etcdserver: user or role name is longer than ${KEY_BYTES_MAX} bytes`,
);

/** A name is a key in etcd's database file: with a longer one, no snapshot could be made. */
function isNameTooLong({ name }: { readonly name: string }): boolean {
  return utf8Bytes(name).length > KEY_BYTES_MAX;
}

type Kind = keyof AuthRequestOf;

/** One kind of command: its name in the log, its method, and the codecs of request and response. */
interface Command<K extends Kind> {
  readonly kind: K;
  readonly method: string;
  readonly requests: MessageCodec<AuthRequestOf[K]>;
  readonly responses: MessageCodec<AuthResponseOf[K]>;
}

export function authService(member: MemberView, ports: AuthServicePorts): ServiceEntry[] {
  const service = new AuthService(member, ports);
  const passed = <K extends Kind>(
    kind: K,
    method: string,
    requests: MessageCodec<AuthRequestOf[K]>,
    responses: MessageCodec<AuthResponseOf[K]>,
  ): ServiceEntry => service.passed({ kind, method, requests, responses });
  return [
    passed('authEnable', 'AuthEnable', AuthEnableRequest, AuthEnableResponse),
    passed('authDisable', 'AuthDisable', AuthDisableRequest, AuthDisableResponse),
    passed('authStatus', 'AuthStatus', AuthStatusRequest, AuthStatusResponse),
    passed('authUserGet', 'UserGet', AuthUserGetRequest, AuthUserGetResponse),
    passed('authUserList', 'UserList', AuthUserListRequest, AuthUserListResponse),
    passed('authUserDelete', 'UserDelete', AuthUserDeleteRequest, AuthUserDeleteResponse),
    passed(
      'authUserGrantRole',
      'UserGrantRole',
      AuthUserGrantRoleRequest,
      AuthUserGrantRoleResponse,
    ),
    passed(
      'authUserRevokeRole',
      'UserRevokeRole',
      AuthUserRevokeRoleRequest,
      AuthUserRevokeRoleResponse,
    ),
    service.roleAdd(),
    passed('authRoleGet', 'RoleGet', AuthRoleGetRequest, AuthRoleGetResponse),
    passed('authRoleList', 'RoleList', AuthRoleListRequest, AuthRoleListResponse),
    passed('authRoleDelete', 'RoleDelete', AuthRoleDeleteRequest, AuthRoleDeleteResponse),
    passed(
      'authRoleGrantPermission',
      'RoleGrantPermission',
      AuthRoleGrantPermissionRequest,
      AuthRoleGrantPermissionResponse,
    ),
    passed(
      'authRoleRevokePermission',
      'RoleRevokePermission',
      AuthRoleRevokePermissionRequest,
      AuthRoleRevokePermissionResponse,
    ),
    ...service.withPasswords(),
  ];
}

class AuthService {
  readonly #member: MemberView;
  readonly #ports: AuthServicePorts;

  constructor(member: MemberView, ports: AuthServicePorts) {
    this.#member = member;
    this.#ports = ports;
  }

  /** The method for a command that goes into the log as it came. */
  passed<K extends Kind>({ kind, method, requests, responses }: Command<K>): ServiceEntry {
    return unary(pathOf(method), requests, (call, request) =>
      this.#ports.callers.identify(call, (identity) =>
        this.#member.propose<K>(kind, request as RequestOf[K], this.#answer<K>(call, responses), {
          identity,
          call,
        }),
      ),
    );
  }

  roleAdd(): ServiceEntry {
    return unary(pathOf('RoleAdd'), AuthRoleAddRequest, (call, request) =>
      this.#ports.callers.identify(call, (identity) => {
        if (isNameTooLong(request)) return call.fail(NAME_TOO_LONG);
        const done = this.#answer<'authRoleAdd'>(call, AuthRoleAddResponse);
        this.#member.propose('authRoleAdd', request, done, { identity, call });
      }),
    );
  }

  /** The methods whose requests have a password; only its hash goes into the log. */
  withPasswords(): ServiceEntry[] {
    const { callers } = this.#ports;
    const login = new Login(this.#member, this.#ports);
    return [
      unary(pathOf('Authenticate'), AuthenticateRequest, (call, request) =>
        login.run(call, request, this.#answer<'authenticate'>(call, AuthenticateResponse)),
      ),
      unary(pathOf('UserAdd'), AuthUserAddRequest, (call, request) => {
        const propose = (hashed: AuthUserAddRequest, identity: Identity): void => {
          const done = this.#answer<'authUserAdd'>(call, AuthUserAddResponse);
          this.#member.propose('authUserAdd', hashed, done, { identity, call });
        };
        callers.admit(call, this.#adminRefusal, (identity) => {
          if (isNameTooLong(request)) call.fail(NAME_TOO_LONG);
          else if (request.options?.noPassword === true)
            propose({ ...request, password: '' }, identity);
          else this.#hashed(call, request, (hashed) => propose(hashed, identity));
        });
      }),
      unary(pathOf('UserChangePassword'), AuthUserChangePasswordRequest, (call, request) => {
        const propose = (hashed: AuthUserChangePasswordRequest, identity: Identity): void => {
          const done = this.#answer<'authUserChangePassword'>(call, AuthUserChangePasswordResponse);
          this.#member.propose('authUserChangePassword', hashed, done, { identity, call });
        };
        callers.admit(call, this.#adminRefusal, (identity) => {
          if (request.password === '') propose(request, identity);
          else this.#hashed(call, request, (hashed) => propose(hashed, identity));
        });
      }),
    ];
  }

  readonly #adminRefusal = (identity: Identity): ReturnType<MemberView['auth']['adminRefusal']> =>
    this.#member.auth.adminRefusal(identity);

  /** Calls `goOn` with the request, in which a hash has replaced the password. */
  #hashed<Request extends { readonly password: string }>(
    call: UnaryCall,
    request: Request,
    goOn: (hashed: Request & { hashedPassword: string }) => void,
  ): void {
    if (utf8Bytes(request.password).length > PASSWORD_BYTES_MAX) {
      const text = `bcrypt: password length exceeds ${PASSWORD_BYTES_MAX} bytes`;
      return call.fail(new RpcError('Unknown', text));
    }
    this.#ports.passwords
      .hash(request.password, call)
      .then((hashedPassword) => goOn({ ...request, password: '', hashedPassword }))
      .catch((error: unknown) => call.fail(unexpectedFailure(error, this.#member)));
  }

  #answer<K extends Kind>(
    call: UnaryCall,
    codec: MessageCodec<AuthResponseOf[K]>,
  ): ReturnType<typeof answer<K>> {
    return answer<K>(call, (response) => {
      const applied = response as AuthResponseOf[K];
      return codec.encode({ ...applied, header: completeHeader(this.#member, applied.header) });
    });
  }
}

function pathOf(method: string): string {
  return `/etcdserverpb.Auth/${method}`;
}
