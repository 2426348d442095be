/** The Auth service: logins, and user and role management. Every request goes through raft. */
import type { Identity } from '../../auth/index.ts';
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
import { PASSWORD_BYTES_MAX } from '../authn/passwords.ts';
import { completeHeader, type MemberView } from '../runtime/member-view.ts';
import type { Callers } from './callers.ts';
import { responder, type ServiceEntry, unary } from './decoded-request.ts';
import { Login, type LoginPorts } from './login.ts';
import { unexpectedFailure } from './rpc-errors.ts';

export interface AuthServicePorts extends LoginPorts {
  readonly callers: Callers;
}

const NAME_TOO_LONG = new RpcError(
  'InvalidArgument',
  `etcdserver: user or role name is longer than ${KEY_BYTES_MAX} bytes`,
);

/** Names are keys in etcd's bbolt file, so a longer name would make snapshots impossible. */
function isNameTooLong({ name }: { readonly name: string }): boolean {
  return utf8Bytes(name).length > KEY_BYTES_MAX;
}

type Kind = keyof AuthRequestOf;

/** An auth command: its raft request kind, its gRPC method, and its codecs. */
interface Command<K extends Kind> {
  readonly kind: K;
  readonly method: string;
  readonly requests: MessageCodec<AuthRequestOf[K]>;
  readonly responses: MessageCodec<AuthResponseOf[K]>;
}

export function authService(member: MemberView, ports: AuthServicePorts): ServiceEntry[] {
  const service = new AuthService(member, ports);
  const proposing = <K extends Kind>(
    kind: K,
    method: string,
    requests: MessageCodec<AuthRequestOf[K]>,
    responses: MessageCodec<AuthResponseOf[K]>,
  ): ServiceEntry => service.proposing({ kind, method, requests, responses });
  return [
    service.enable(),
    proposing('authDisable', 'AuthDisable', AuthDisableRequest, AuthDisableResponse),
    proposing('authStatus', 'AuthStatus', AuthStatusRequest, AuthStatusResponse),
    proposing('authUserGet', 'UserGet', AuthUserGetRequest, AuthUserGetResponse),
    proposing('authUserList', 'UserList', AuthUserListRequest, AuthUserListResponse),
    proposing('authUserDelete', 'UserDelete', AuthUserDeleteRequest, AuthUserDeleteResponse),
    proposing(
      'authUserGrantRole',
      'UserGrantRole',
      AuthUserGrantRoleRequest,
      AuthUserGrantRoleResponse,
    ),
    proposing(
      'authUserRevokeRole',
      'UserRevokeRole',
      AuthUserRevokeRoleRequest,
      AuthUserRevokeRoleResponse,
    ),
    service.roleAdd(),
    proposing('authRoleGet', 'RoleGet', AuthRoleGetRequest, AuthRoleGetResponse),
    proposing('authRoleList', 'RoleList', AuthRoleListRequest, AuthRoleListResponse),
    proposing('authRoleDelete', 'RoleDelete', AuthRoleDeleteRequest, AuthRoleDeleteResponse),
    proposing(
      'authRoleGrantPermission',
      'RoleGrantPermission',
      AuthRoleGrantPermissionRequest,
      AuthRoleGrantPermissionResponse,
    ),
    proposing(
      'authRoleRevokePermission',
      'RoleRevokePermission',
      AuthRoleRevokePermissionRequest,
      AuthRoleRevokePermissionResponse,
    ),
    ...service.passwordMethods(),
  ];
}

class AuthService {
  readonly #member: MemberView;
  readonly #ports: AuthServicePorts;

  constructor(member: MemberView, ports: AuthServicePorts) {
    this.#member = member;
    this.#ports = ports;
  }

  /** Builds a method that proposes its request unchanged. */
  proposing<K extends Kind>({ kind, method, requests, responses }: Command<K>): ServiceEntry {
    return unary(pathOf(method), requests, (call, request) =>
      this.#ports.callers.identify(call, (identity) =>
        this.#member.propose<K>(
          kind,
          request as RequestOf[K],
          this.#responder<K>(call, responses),
          {
            identity,
            call,
          },
        ),
      ),
    );
  }

  enable(): ServiceEntry {
    return unary(pathOf('AuthEnable'), AuthEnableRequest, (call, request) =>
      this.#ports.callers.identify(call, (identity) =>
        this.#member.etcdPeers.checkAuthEnable((reason) => {
          if (reason !== undefined) return call.fail(new RpcError('FailedPrecondition', reason));
          const done = this.#responder<'authEnable'>(call, AuthEnableResponse);
          this.#member.propose('authEnable', request, done, { identity, call });
        }),
      ),
    );
  }

  roleAdd(): ServiceEntry {
    return unary(pathOf('RoleAdd'), AuthRoleAddRequest, (call, request) =>
      this.#ports.callers.identify(call, (identity) => {
        if (isNameTooLong(request)) return call.fail(NAME_TOO_LONG);
        const done = this.#responder<'authRoleAdd'>(call, AuthRoleAddResponse);
        this.#member.propose('authRoleAdd', request, done, { identity, call });
      }),
    );
  }

  /** The methods whose requests carry a password. Only its hash is written to the raft log. */
  passwordMethods(): ServiceEntry[] {
    const { callers } = this.#ports;
    const login = new Login(this.#member, this.#ports);
    return [
      unary(pathOf('Authenticate'), AuthenticateRequest, (call, request) =>
        login.run(call, request, this.#responder<'authenticate'>(call, AuthenticateResponse)),
      ),
      unary(pathOf('UserAdd'), AuthUserAddRequest, (call, request) => {
        const propose = (hashed: AuthUserAddRequest, identity: Identity): void => {
          const done = this.#responder<'authUserAdd'>(call, AuthUserAddResponse);
          this.#member.propose('authUserAdd', hashed, done, { identity, call });
        };
        callers.admit(call, this.#checkAdmin, (identity) => {
          if (isNameTooLong(request)) call.fail(NAME_TOO_LONG);
          else if (request.options?.noPassword === true)
            propose({ ...request, password: '' }, identity);
          else this.#hashPassword(call, request, (hashed) => propose(hashed, identity));
        });
      }),
      unary(pathOf('UserChangePassword'), AuthUserChangePasswordRequest, (call, request) => {
        const propose = (hashed: AuthUserChangePasswordRequest, identity: Identity): void => {
          const done = this.#responder<'authUserChangePassword'>(
            call,
            AuthUserChangePasswordResponse,
          );
          this.#member.propose('authUserChangePassword', hashed, done, { identity, call });
        };
        callers.admit(call, this.#checkAdmin, (identity) => {
          if (request.password === '') propose(request, identity);
          else this.#hashPassword(call, request, (hashed) => propose(hashed, identity));
        });
      }),
    ];
  }

  readonly #checkAdmin = (identity: Identity): ReturnType<MemberView['auth']['adminDenial']> =>
    this.#member.auth.adminDenial(identity);

  /** Calls `next` with a copy of the request in which the password is replaced by its hash. */
  #hashPassword<Request extends { readonly password: string }>(
    call: UnaryCall,
    request: Request,
    next: (hashed: Request & { hashedPassword: string }) => void,
  ): void {
    if (utf8Bytes(request.password).length > PASSWORD_BYTES_MAX) {
      const text = `bcrypt: password length exceeds ${PASSWORD_BYTES_MAX} bytes`;
      return call.fail(new RpcError('Unknown', text));
    }
    this.#ports.passwords
      .hash(request.password, call)
      .then((hashedPassword) => next({ ...request, password: '', hashedPassword }))
      .catch((error: unknown) => call.fail(unexpectedFailure(error, this.#member)));
  }

  #responder<K extends Kind>(
    call: UnaryCall,
    codec: MessageCodec<AuthResponseOf[K]>,
  ): ReturnType<typeof responder<K>> {
    return responder<K>(call, (response) => {
      const applied = response as AuthResponseOf[K];
      return codec.encode({ ...applied, header: completeHeader(this.#member, applied.header) });
    });
  }
}

function pathOf(method: string): string {
  return `/etcdserverpb.Auth/${method}`;
}
