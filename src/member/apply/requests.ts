/** The kinds of request in raft entries, and the response type of each. */
import type { Identity } from '../../auth/index.ts';
import type { CodedError } from '../../base/coded-error.ts';
import type {
  AlarmRequest,
  AlarmResponse,
  AuthDisableRequest,
  AuthDisableResponse,
  AuthEnableRequest,
  AuthEnableResponse,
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
  ClusterMemberAttrSetRequest,
  ClusterVersionSetRequest,
  CompactionRequest,
  CompactionResponse,
  DeleteRangeRequest,
  DeleteRangeResponse,
  DowngradeInfoSetRequest,
  DowngradeVersionTestRequest,
  InternalAuthenticateRequest,
  LeaseCheckpointRequest,
  LeaseCheckpointResponse,
  LeaseGrantRequest,
  LeaseGrantResponse,
  LeaseRevokeRequest,
  LeaseRevokeResponse,
  PutRequest,
  PutResponse,
  TxnRequest,
  TxnResponse,
} from '../../pb/index.ts';
import { AlarmAction } from '../../pb/index.ts';

/** Requests about users and roles, by their field in InternalRaftRequest. */
export interface AuthRequestOf {
  authEnable: AuthEnableRequest;
  authDisable: AuthDisableRequest;
  authStatus: AuthStatusRequest;
  authenticate: InternalAuthenticateRequest;
  authUserAdd: AuthUserAddRequest;
  authUserGet: AuthUserGetRequest;
  authUserList: AuthUserListRequest;
  authUserDelete: AuthUserDeleteRequest;
  authUserChangePassword: AuthUserChangePasswordRequest;
  authUserGrantRole: AuthUserGrantRoleRequest;
  authUserRevokeRole: AuthUserRevokeRoleRequest;
  authRoleAdd: AuthRoleAddRequest;
  authRoleGet: AuthRoleGetRequest;
  authRoleList: AuthRoleListRequest;
  authRoleDelete: AuthRoleDeleteRequest;
  authRoleGrantPermission: AuthRoleGrantPermissionRequest;
  authRoleRevokePermission: AuthRoleRevokePermissionRequest;
}

export interface AuthResponseOf {
  authEnable: AuthEnableResponse;
  authDisable: AuthDisableResponse;
  authStatus: AuthStatusResponse;
  authenticate: AuthenticateResponse;
  authUserAdd: AuthUserAddResponse;
  authUserGet: AuthUserGetResponse;
  authUserList: AuthUserListResponse;
  authUserDelete: AuthUserDeleteResponse;
  authUserChangePassword: AuthUserChangePasswordResponse;
  authUserGrantRole: AuthUserGrantRoleResponse;
  authUserRevokeRole: AuthUserRevokeRoleResponse;
  authRoleAdd: AuthRoleAddResponse;
  authRoleGet: AuthRoleGetResponse;
  authRoleList: AuthRoleListResponse;
  authRoleDelete: AuthRoleDeleteResponse;
  authRoleGrantPermission: AuthRoleGrantPermissionResponse;
  authRoleRevokePermission: AuthRoleRevokePermissionResponse;
}

/** All requests, by their field in InternalRaftRequest. */
export interface RequestOf extends AuthRequestOf {
  put: PutRequest;
  deleteRange: DeleteRangeRequest;
  txn: TxnRequest;
  compaction: CompactionRequest;
  leaseGrant: LeaseGrantRequest;
  leaseRevoke: LeaseRevokeRequest;
  leaseCheckpoint: LeaseCheckpointRequest;
  alarm: AlarmRequest;
  clusterVersionSet: ClusterVersionSetRequest;
  clusterMemberAttrSet: ClusterMemberAttrSetRequest;
  downgradeInfoSet: DowngradeInfoSetRequest;
  downgradeVersionTest: DowngradeVersionTestRequest;
}

/**
 * The response to each kind of request. Its header has at most a revision; the API layer fills in
 * the rest.
 */
export interface ResponseOf extends AuthResponseOf {
  put: PutResponse;
  deleteRange: DeleteRangeResponse;
  txn: TxnResponse;
  compaction: CompactionResponse;
  leaseGrant: LeaseGrantResponse;
  /** `hasDeletedKeys` is for the audit log: the revision in the header is then this request's. */
  leaseRevoke: LeaseRevokeResponse & { readonly hasDeletedKeys?: true };
  leaseCheckpoint: LeaseCheckpointResponse;
  alarm: AlarmResponse;
  clusterVersionSet: undefined;
  clusterMemberAttrSet: undefined;
  downgradeInfoSet: undefined;
  downgradeVersionTest: undefined;
}

export type RequestKind = keyof RequestOf;

/** A request with its kind. */
export type AnyRequest = {
  [Kind in RequestKind]: { readonly kind: Kind; readonly request: RequestOf[Kind] };
}[RequestKind];

/** A request as stored in the raft log. */
export type LoggedRequest = AnyRequest & {
  /** Chosen by the proposing member, which uses it to find the waiting caller. */
  readonly id: bigint;
  /** The user who made the request. */
  readonly identity: Identity;
};

/** The result of applying a request: an error or a response. */
export type Outcome<K extends RequestKind = RequestKind> =
  | { readonly error: CodedError<string> }
  | { readonly error?: undefined; readonly response: ResponseOf[K] };

const DATA_WRITES: ReadonlySet<RequestKind> = new Set<RequestKind>([
  'put',
  'txn',
  'deleteRange',
  'leaseGrant',
  'leaseRevoke',
  'leaseCheckpoint',
]);

/** Whether a request changes only keys and leases, and so no input to the admission of calls. */
export function isDataWrite({ kind }: AnyRequest): boolean {
  return DATA_WRITES.has(kind);
}

/**
 * etcd commits its backend in every change of users and roles, when it schedules a compaction, and
 * whenever it deletes a row, as a revocation does.
 */
const DURABLE_KINDS: ReadonlySet<RequestKind> = new Set<RequestKind>([
  'compaction',
  'leaseRevoke',
  'authEnable',
  'authDisable',
  'authUserAdd',
  'authUserDelete',
  'authUserChangePassword',
  'authUserGrantRole',
  'authUserRevokeRole',
  'authRoleAdd',
  'authRoleDelete',
  'authRoleGrantPermission',
  'authRoleRevokePermission',
]);

/** Whether etcd commits its backend before it responds to this request, however small it is. */
export function mustBeDurable({ kind, request }: AnyRequest): boolean {
  return kind === 'alarm' ? request.action === AlarmAction.DEACTIVATE : DURABLE_KINDS.has(kind);
}
